---
- name: Install the programs for VM snapshots and the check of open disks
  nebula.ha.service:
    files: >-
      {{ lookup('nebula.ha.program', 'vm_snapshots', directory=__patches_snapshots, executable=true,
      launchers={__patches_snapshots ~ '/driver': 'driver', __patches_snapshots ~ '/node': 'node',
      __patches_snapshots ~ '/disk_quota': 'disk_quota'})
      | combine(lookup('nebula.ha.program', 'disk_lock', directory=__patches_disk_lock, executable=true,
      launchers={__patches_disk_lock ~ '/check': 'check'})) }}
  when: group_names | intersect(['frontends', 'nodes']) | length > 0
  tags: [configure]

- name: Patch OpenNebula's drivers and libraries
  nebula.ha.patches:
    table: "{{ __patches_table }}"
    sources: "{{ dict(__patches_files | zip(query('ansible.builtin.file', *__patches_files, rstrip=false))) }}"
    node: "{{ 'nodes' in group_names }}"
    node_scripts: "{{ 'node_scripts' | nebula.ha.of_series(unknown='') }}"
  tags: [configure]
