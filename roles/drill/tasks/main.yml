---
- name: Reject invalid options
  ansible.builtin.fail:
    msg: "No fault was injected: {{ __drill_errors | join('; ') }}."
  when: __drill_errors | length > 0
  run_once: true

- name: Require a healthy cloud
  ansible.builtin.include_role:
    name: nebula.ha.health
    rolespec_validate: false

- name: Require active HA
  ansible.builtin.fail:
    msg: "No fault was injected, because HA is paused."
  when: "'ha_paused' in __health_result.codes"
  run_once: true

- name: Show the steps
  ansible.builtin.debug:
    msg: "{{ __drill_planned | map('extract', __drill_titles) | list }}"
  changed_when: ansible_check_mode
  run_once: true

- name: Run the drill
  ansible.builtin.include_tasks: drill.yml
  when: not ansible_check_mode
