---
- name: Query the package repository
  ansible.builtin.import_role:
    name: nebula.ha.repository
    tasks_from: ask.yml
  vars:
    __repository_directories: "{{ __preflight_queries[inventory_hostname] }}"
