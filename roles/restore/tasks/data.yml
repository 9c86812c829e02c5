---
- name: Find the reachable front-ends
  ansible.builtin.ping:
  register: __restore_ping
  ignore_unreachable: true

- name: Require a front-end
  ansible.builtin.fail:
    msg: No front-end is reachable.
  when: __restore_reachable | length == 0
  run_once: true

- name: Restore the images and VMs, or confirm the restore
  ansible.builtin.command:
    argv: "{{ [__restore_command] + __restore_arguments }}"
  register: __restore_result
  changed_when: __restore_result.stdout_lines | reject('match', 'Nothing') | list | length > 0
  check_mode: false
  delegate_to: "{{ __restore_reachable | first }}"
  when: not (__restore_zone and ansible_check_mode)
  run_once: true

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ __restore_result.stdout_lines + ([__restore_reminder] if __restore_zone else []) }}"
  when: __restore_result is not skipped
  run_once: true
