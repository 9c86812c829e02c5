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

- name: Create a backup
  nebula.ha.backup_request:
    command: "{{ __backup_command }}"
    timeout: "{{ backup_timeout_s }}"
    report_s: 60
  register: __backup_result
  delegate_to: "{{ __backup_ready | first }}"
  when: not backup_list | bool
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
    msg: "{{ ([] if __backup_result is skipped else [__backup_result.msg]) + __backup_listed.stdout_lines }}"
  run_once: true
