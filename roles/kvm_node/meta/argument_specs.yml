---
argument_specs:
  main:
    short_description: Install a KVM hypervisor and register it in the zone
    description:
      - Needs oneadmin's keys (role oneadmin_ssh) before the host can join.
    options:
      kvm_node_stage:
        description: >-
          C(host) installs the hypervisor, C(drivers) configures OpenNebula's driver on front-ends and nodes, C(names)
          renames the hosts of an adopted cloud, C(zone) registers the host, and C(leave) deletes it from the zone.
        type: str
        choices: [host, drivers, names, zone, leave]
        default: host
      kvm_node_qemu_conf:
        description: Additional settings for /etc/libvirt/qemu.conf, with values in that file's syntax.
        type: dict
        default: {}
      kvm_node_tracked_connections:
        description: Minimum size of the connection tracking table. With 0, it is 16,384 entries per GiB of memory, up to 4,194,304.
        type: int
        default: 0
      kvm_node_storage_paths:
        description: Directories outside /var/lib/one/datastores that AppArmor lets VMs use, such as the target of a symlinked datastore.
        type: list
        elements: str
        default: []
      kvm_node_emulation:
        description: C(kvm) for hardware virtualization, C(qemu) for software emulation, or C(auto) to detect.
        type: str
        choices: [auto, kvm, qemu]
        default: auto
      kvm_node_name:
        description: Name of the host in the zone, by which front-ends reach it. Defaults to the inventory name.
        type: str
      kvm_node_cluster:
        description: Name of the host's cluster. Empty means the default cluster.
        type: str
        default: ""
      kvm_node_cpu_model:
        description: >-
          CPU model of the VMs in the host's cluster whose template sets none. C(auto), a libvirt model name, C(host-passthrough) or
          C(none).
        type: str
        default: auto
      kvm_node_reserved_memory_mb:
        description: Memory in MiB that VMs may not use, or C(auto) (docs/sizing.md). 0 leaves the host's setting in OpenNebula unchanged.
        type: raw
        default: auto
      kvm_node_extra_reserved_memory_mb:
        description: Memory in MiB to add to the computed reserve, for other software on the host.
        type: int
        default: 0
      kvm_node_cpu_ratio:
        description: >-
          How much C(CPU) of VMs the host accepts per hardware thread, such as 4. 0 leaves the host's setting in OpenNebula unchanged.
        type: float
        default: 0
      kvm_node_state:
        description: Whether the host accepts new VMs, C(enabled) or C(disabled). C(present) leaves that unchanged.
        type: str
        choices: [present, enabled, disabled]
        default: present
      kvm_node_wait_s:
        description: >-
          Seconds to wait for the host to reach the state MONITORED.
        type: int
        default: 120
      kvm_node_frontend:
        description: The front-end whose oned is called. Defaults to the first in this play, or else the first that is not down.
        type: str
      kvm_node_port:
        description: Port of oned on the front-end. Defaults to the cloud's C(one_rpc_port).
        type: int
  variables:
    short_description: Further variables, which are not validated when the role starts
    description:
      - Their defaults need facts or the OpenNebula release, which not every run has. Preflight validates them.
    options:
      kvm_node_packages:
        description: Packages to install. Defaults to those of the cloud's release series, and the operating system's QEMU.
        type: list
        elements: str
