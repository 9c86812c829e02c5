---
- name: Require an alert receiver
  ansible.builtin.fail:
    msg: "No alert was sent: set one_alert_email or one_alert_webhook, and run nebula.ha.site."
  when: __test_alert_integrations | length == 0
  run_once: true

- name: Send a test alert
  nebula.ha.alert_test:
    address: "{{ 'one_address' | nebula.ha.setting }}"
    cloud: "{{ 'one_zone_name' | nebula.ha.setting }}"
    integrations: "{{ __test_alert_integrations }}"
    timeout: "{{ test_alert_timeout_s }}"
  register: __test_alert_result
  ignore_unreachable: true

- name: Require a front-end
  ansible.builtin.fail:
    msg: No alert was sent, because no front-end is reachable.
  when: ansible_play_hosts_all | map('extract', hostvars, '__test_alert_result') | reject('unreachable') | list | length == 0
  run_once: true

- name: Report the delivery
  ansible.builtin.debug:
    msg: >-
      The test alerts from {{ __test_alert_senders | join(', ') }} arrived:
      {{ __test_alert_receivers | join(' and ') }} accepted them.{{
      ' Unreachable, and not tested: ' ~ __test_alert_skipped | join(', ') ~ '.' if __test_alert_skipped else '' }}
  when:
    - __test_alert_senders | length > 0
    - ansible_play_hosts_all is subset ansible_play_hosts
  run_once: true
