---
- name: Read the position of the local database
  ansible.builtin.command:
    argv: ["{{ __restore_command }}", position]
  register: __restore_position
  changed_when: false
  check_mode: false

# The front-end on which an interrupted run has prepared the database comes first.
- name: Choose the front-end that prepares the database
  ansible.builtin.set_fact:
    __restore_source: >-
      {{ ansible_play_hosts | map('extract', hostvars, ['__restore_position', 'stdout']) | map('from_json')
      | sort(attribute='prepared,applied') | last }}
  run_once: true
