---
__kvm_node_packages_missing: "{{ kvm_node_packages | reject('in', ansible_facts['packages'] | default({})) | length > 0 }}"

# VMs run as oneadmin, who owns their disks. libvirt must not change that ownership.
__kvm_node_qemu_conf:
  user: '"oneadmin"'
  group: '"oneadmin"'
  dynamic_ownership: "0"

__kvm_node_settings: >-
  {{ __kvm_node_qemu_conf | combine(__kvm_node_tpm if 'swtpm-tools' in kvm_node_packages else {},
  {} if 'migration_host' in kvm_node_qemu_conf else __kvm_node_migration, kvm_node_qemu_conf) }}

# OpenNebula saves and restores the state of a virtual TPM as files of oneadmin.
__kvm_node_tpm:
  swtpm_user: '"oneadmin"'
  swtpm_group: '"oneadmin"'

# By default libvirt tells the source to connect to this host's FQDN, which often exists only in the installer's 127.0.1.1 line.
__kvm_node_migration:
  migration_host: '"{{ __kvm_node_migration_address }}"'
  migration_address: '"{{ __kvm_node_migration_address }}"'
__kvm_node_migration_address: "{{ inventory_hostname | nebula.ha.host_address(hostvars, 'migration') }}"

# Paths that OpenNebula expects, each with the file to link to if no package provides it.
__kvm_node_links: >-
  {{ {'/usr/bin/qemu-kvm-one': 'qemu-system-x86_64'}
  | combine('firmware_links' | nebula.ha.of_system if 'ovmf' in kvm_node_packages else {}) }}

__kvm_node_lock_command: /usr/local/sbin/nebula-disk-lock
__kvm_node_lock_pool: >-
  {{ ['--pool', __one_ceph.pool, __one_ceph.user, __one_ceph.conf] | map('string') | map('quote') | join(' ') if __one_ceph else '' }}
__kvm_node_lock_units:
  /etc/systemd/system/nebula-disk-lock.service: "{{ lookup('nebula.ha.template', 'nebula-disk-lock.service.j2') }}"
  /etc/systemd/system/nebula-disk-lock.path: "{{ lookup('nebula.ha.template', 'nebula-disk-lock.path.j2') }}"

__kvm_node_store_hook: /etc/libvirt/hooks/qemu.d/fit-uefi-store
__kvm_node_hooks: >-
  {{ {'/etc/libvirt/hooks/qemu.d/restore-uefi-variables': lookup('ansible.builtin.file', 'restore-uefi-variables', rstrip=false),
  '/etc/libvirt/hooks/qemu.d/disk-lock': lookup('nebula.ha.template', 'disk-lock.j2'),
  __kvm_node_store_hook: lookup('ansible.builtin.file', 'fit_uefi_store.py', rstrip=false)} }}

__kvm_node_frontend_address: "{{ kvm_node_frontend | nebula.ha.host_address(hostvars) }}"

# What tells the node apart in oned's host pool. Preflight has read the host name before the role common changes it.
__kvm_node_identity:
  name: "{{ kvm_node_name | string }}"
  addresses: >-
    {{ [inventory_hostname | nebula.ha.host_address(hostvars)] + __preflight_facts.facts.addresses | default([], true) }}
  hostnames: "{{ [inventory_hostname, ansible_facts['own_name'] | default('')] | select }}"
__kvm_node_reserved_names: "{{ groups['nodes'] | default([]) | difference(ansible_play_batch) }}"
# Whether this run adopts a front-end, or adds one to an adopted zone. Otherwise the registration renames the hosts.
__kvm_node_names_first: >-
  {{ 'one_adopt' | nebula.ha.setting and ('nebula_adopting' in groups
  or groups['frontends'] | map('extract', hostvars) | selectattr('__preflight_facts.facts.opennebula.ours', 'defined')
  | rejectattr('__preflight_facts.facts.opennebula.ours') | list | length > 0) }}
__kvm_node_entries: "{{ ansible_play_batch | map('extract', hostvars, '__kvm_node_entry') | select('defined') | list }}"

__kvm_node_files:
  /etc/tmpfiles.d/nebula-node.conf: "{{ lookup('nebula.ha.template', 'tmpfiles.conf.j2') }}"
  /usr/local/lib/nebula-ha/size-conntrack: "{{ lookup('ansible.builtin.file', 'size-conntrack', rstrip=false) }}"
  /etc/systemd/system/nebula-conntrack.service: "{{ lookup('nebula.ha.template', 'nebula-conntrack.service.j2') }}"
__kvm_node_networkd_files:
  /usr/local/lib/nebula-ha/keep-bridge-ports: "{{ lookup('ansible.builtin.file', 'keep-bridge-ports', rstrip=false) }}"
  /etc/systemd/system/systemd-networkd.service.d/nebula-bridge-ports.conf: |
    # Written by nebula.ha.kvm_node: a restart must not disconnect the VMs.
    [Service]
    ExecStartPre=-+/usr/bin/bash /usr/local/lib/nebula-ha/keep-bridge-ports
__kvm_node_ifupdown_files:
  /usr/local/lib/nebula-ha/stop-networking: "{{ lookup('ansible.builtin.file', 'stop-networking', rstrip=false) }}"
  /etc/systemd/system/networking.service.d/nebula-ha.conf: |
    # Written by nebula.ha.kvm_node: a restart must not disconnect the VMs.
    [Service]
    ExecStop=
    ExecStop=/usr/bin/bash /usr/local/lib/nebula-ha/stop-networking
    # The interfaces that stay up need their DHCP clients.
    KillMode=process
