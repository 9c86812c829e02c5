---
- name: Patch OpenNebula's drivers and libraries
  nebula.ha.patches:
    table: "{{ __patches_table }}"
    sources: "{{ dict(__patches_files | zip(query('ansible.builtin.file', *__patches_files, rstrip=false))) }}"
    node: "{{ 'nodes' in group_names }}"
  tags: [configure]
