---
- name: Require a list of hosts
  ansible.builtin.fail:
    msg: "List the hosts' SSH addresses, separated by commas, as in -i 192.0.2.11,192.0.2.12,192.0.2.13"
  when: groups['all'] | length == 0

- name: List the inventory's directory
  ansible.builtin.find:
    paths: ["{{ __init_directory }}"]
    file_type: any
    hidden: true
  register: __init_existing
  when: __init_directory is directory

- name: Refuse to overwrite an inventory
  ansible.builtin.fail:
    msg: "{{ __init_directory }} exists and is not empty. Move it away, or choose another directory with -e init_inventory=DIRECTORY"
  when: __init_directory is file or __init_existing.matched | default(0) > 0
