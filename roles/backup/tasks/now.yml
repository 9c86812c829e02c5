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
  ansible.builtin.command:
    argv: ["{{ __backup_command }}", run, "--timeout={{ backup_timeout_s }}"]
  register: __backup_result
  changed_when: true
  failed_when: false
  delegate_to: "{{ __backup_ready | first }}"
  when: not backup_list | bool
  run_once: true

- name: Report why the backup failed
  ansible.builtin.fail:
    msg: "{{ __backup_result.stderr | default(__backup_result.msg | default(''), true) }}"
  when: __backup_result is not skipped and __backup_result.rc | default(1) != 0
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
    msg: "{{ __backup_result.stdout_lines | default([]) + __backup_listed.stdout_lines }}"
  run_once: true
