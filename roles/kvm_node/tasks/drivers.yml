---
# A leader copies its drivers to a node whenever it starts to monitor it. Until then the node's copy counts, so both are edited.
- name: Configure live migration and shutdown in kvmrc
  nebula.ha.kvmrc:
    paths: [/var/lib/one/remotes/etc/vmm/kvm/kvmrc, /var/tmp/one/etc/vmm/kvm/kvmrc]
    auto_converge: "{{ 'one_migration_auto_converge' | nebula.ha.setting }}"
    bandwidth_mb: "{{ 'one_migration_bandwidth_mb' | nebula.ha.setting }}"
  tags: [configure]
