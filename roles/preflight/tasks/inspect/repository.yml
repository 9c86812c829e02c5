---
- name: Query the package repository
  ansible.builtin.import_role:
    name: nebula.ha.repository
    tasks_from: query.yml
  vars:
    __repository_directories: "{{ __preflight_queries[inventory_hostname] }}"
