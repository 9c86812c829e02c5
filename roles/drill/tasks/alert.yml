---
- name: Send a test alert
  nebula.ha.alert_test:
    address: "{{ __drill_observer | nebula.ha.host_address(hostvars) }}"
    cloud: "{{ 'one_zone_name' | nebula.ha.setting }}"
    integrations: "{{ __drill_integrations }}"
    timeout: "{{ drill_timeout_s }}"
  register: __drill_alert
  failed_when: false
  delegate_to: "{{ __drill_observer }}"
  run_once: true

- name: Save the measurement
  ansible.builtin.set_fact:
    __drill_outcome: "{{ {'error': '', 'seconds': __drill_alert.seconds} if 'seconds' in __drill_alert else {'error': __drill_alert.msg} }}"
  run_once: true
