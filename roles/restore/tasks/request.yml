---
- name: Require exactly one kind of restore
  ansible.builtin.fail:
    msg: >-
      Nothing was restored. Give one of `-e restore_vm=ID_OR_NAME`, `-e restore_control_plane=true`, `-e restore_cloud=true` and
      `-e restore_confirm=true`. Add --check to see what would be lost.
  when: "[__restore_vm | length > 0, restore_control_plane | bool, restore_cloud | bool, restore_confirm | bool] | select | length != 1"
  run_once: true

- name: Require a complete request for files
  ansible.builtin.fail:
    msg: >-
      Nothing was restored. With `-e restore_vm=ID_OR_NAME`, give either `-e restore_list=PATH`, or
      `-e restore_file=PATH -e restore_to=NEW_FILE`.
  when:
    - __restore_files
    - not __restore_vm or (restore_list is truthy) == (restore_file is truthy) or (restore_file is truthy) != (restore_to is truthy)
  run_once: true

- name: Require a new file in an existing directory
  ansible.builtin.fail:
    msg: "Nothing was restored: restore_to must name a new file in an existing directory, but is {{ __restore_target }}."
  when: restore_to is truthy and (__restore_target is link_exists or __restore_target | dirname is not directory)
  run_once: true

- name: Require a repository and its password
  ansible.builtin.fail:
    msg: "Nothing was restored: the inventory must have one_backup_repository, and the vault the cloud's one_backup_password."
  when: not __one_backups or one_backup_password is not defined
  run_once: true

- name: Require all hosts for the control plane
  ansible.builtin.fail:
    msg: "Nothing was restored: a restore of the control plane needs all hosts, so it cannot run with --limit."
  when: __restore_zone and ansible_limit is defined
  run_once: true
