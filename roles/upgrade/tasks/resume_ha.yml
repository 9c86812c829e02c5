---
- name: Wait until the zone has a leader
  nebula.ha.zone_health:
    host: "{{ __upgrade_address }}"
    port: "{{ __upgrade_port }}"
    wait: "{{ upgrade_wait_s }}"
    until: leader
  run_once: true

- name: Send the request to the HA manager
  ansible.builtin.include_role: {name: nebula.ha.pause, rolespec_validate: false}
  vars:
    pause_ha: false

- name: Record that HA is active
  nebula.ha.upgrade_state:
    record: {resume_ha: false}
  when: __upgrade_record | length > 0
