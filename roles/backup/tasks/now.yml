---
- name: Require a repository
  ansible.builtin.fail:
    msg: "There are no backups: set one_backup_repository, and run nebula.ha.secrets and nebula.ha.site."
  when: not __one_backups
  run_once: true

- name: Find the reachable front-ends
  ansible.builtin.stat:
    path: "{{ __backup_command }}"
    get_checksum: false
    get_mime: false
  register: __backup_installed
  ignore_unreachable: true

- name: Require the backup service
  ansible.builtin.fail:
    msg: No reachable front-end has the backup service. Run nebula.ha.site.
  when: __backup_ready | length == 0
  run_once: true

- name: Generate the ID of the request
  ansible.builtin.set_fact:
    __backup_request: "{{ '%012x' | format((2 ** 48) | random) }}"
  run_once: true

# Ansible shows no output until a command ends, so each item waits for ten minutes and its label has the progress.
- name: Create a backup
  ansible.builtin.command:
    argv: ["{{ __backup_command }}", run, "--request={{ __backup_request }}", "--timeout={{ [__backup_wait_s - item, 600] | min }}"]
  loop: "{{ range(0, __backup_wait_s, 600) | list }}"
  loop_control:
    label: "{{ __backup_waits.stdout_lines | default([]) | last | default('') }}"
    break_when: __backup_waits is skipped or __backup_waits.rc | default(1) != 0 or 'was completed' in __backup_waits.stdout
  register: __backup_waits
  changed_when: true
  failed_when: false
  delegate_to: "{{ __backup_ready | first }}"
  when: not backup_list | bool
  run_once: true

- name: Report why the backup failed
  ansible.builtin.fail:
    msg: >-
      {{ __backup_result.stderr | default(__backup_result.msg | default(''), true) if __backup_result.rc | default(1) != 0
      else 'Timed out after ' ~ __backup_wait_s ~ ' s waiting for the backup, which continues. ' ~ __backup_result.stdout_lines | last }}
  when: __backup_result is not skipped and 'was completed' not in __backup_result.stdout | default('')
  run_once: true

- name: List the backups
  ansible.builtin.command:
    argv: ["{{ __backup_command }}", list]
  register: __backup_listed
  changed_when: false
  check_mode: false
  delegate_to: "{{ __backup_ready | first }}"
  run_once: true

- name: Show the backups
  ansible.builtin.debug:
    msg: "{{ (__backup_result.stdout_lines | default([]))[-1:] + __backup_listed.stdout_lines }}"
  run_once: true
