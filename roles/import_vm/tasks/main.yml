---
- name: Require the path of the source
  ansible.builtin.fail:
    msg: "Nothing was imported. Give the absolute path of a file on a front-end, as in `-e import_vm_source=/mnt/export/web1.ova`."
  when: __import_vm_source is not match('/')
  run_once: true

# Shared storage may refuse root.
- name: Look for the source
  ansible.builtin.command:
    argv: [runuser, --user=oneadmin, --, test, -r, "{{ __import_vm_source }}"]
    expand_argument_vars: false
  register: __import_vm_readable
  changed_when: false
  failed_when: false
  check_mode: false
  ignore_unreachable: true

- name: Require a front-end with the source
  ansible.builtin.fail:
    msg: >-
      Nothing was imported: oneadmin cannot read {{ __import_vm_source }} on any reachable front-end. Mount or copy it there, and check the
      permissions of the file and its directories.
  when: __import_vm_holders | length == 0
  run_once: true

- name: Plan or run the import on the first front-end with the source
  ansible.builtin.include_tasks: "{{ 'plan' if ansible_check_mode else 'import' }}.yml"
  when: inventory_hostname == __import_vm_holders | first
