---
- name: Find the host that restarts last
  ansible.builtin.command:
    argv: "{{ rolling_restart_last }}"
  register: __rolling_restart_last
  changed_when: false
  check_mode: false
  # Exit status 1 means that another host restarts last.
  failed_when: __rolling_restart_last.rc not in [0, 1]
  when: rolling_restart_last | length > 0

- name: Restart the service on one host at a time
  ansible.builtin.include_tasks: turn.yml
  loop: "{{ __rolling_restart_order }}"
  loop_control:
    loop_var: __rolling_restart_turn
    extended: true
    label: "{{ __rolling_restart_turn.host }}"
