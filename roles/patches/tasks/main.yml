---
- name: Install the program for VM snapshots
  nebula.ha.service:
    files: >-
      {{ lookup('nebula.ha.program', 'vm_snapshots', directory=__patches_snapshots, executable=true,
      launchers={__patches_snapshots ~ '/driver': 'driver', __patches_snapshots ~ '/node': 'node'}) }}
  when: group_names | intersect(['frontends', 'nodes']) | length > 0
  tags: [configure]

- name: Patch OpenNebula's drivers and libraries
  nebula.ha.patches:
    table: "{{ __patches_table }}"
    sources: "{{ dict(__patches_files | zip(query('ansible.builtin.file', *__patches_files, rstrip=false))) }}"
    node: "{{ 'nodes' in group_names }}"
    node_scripts: "{{ 'node_scripts' | nebula.ha.of_series(unknown='') }}"
  tags: [configure]
