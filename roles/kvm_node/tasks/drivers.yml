---
# A leader copies its drivers to a node whenever it starts to monitor it. Until then the node's copy counts, so both are edited.
- name: Configure live migration and shutdown in kvmrc
  nebula.ha.kvmrc:
    paths: [/var/lib/one/remotes/etc/vmm/kvm/kvmrc, /var/tmp/one/etc/vmm/kvm/kvmrc]
    auto_converge: "{{ 'one_migration_auto_converge' | nebula.ha.setting }}"
    bandwidth_mb: "{{ 'one_migration_bandwidth_mb' | nebula.ha.setting }}"
  tags: [configure]

# The role frontend has patched the nodes that are also front-ends.
- name: Patch the node's copy of the drivers
  ansible.builtin.import_role: {name: nebula.ha.patches, rolespec_validate: false}
  when: "'frontends' not in group_names"
