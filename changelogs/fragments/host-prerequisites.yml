---
minor_changes:
  - >-
    preflight - checks a host's architecture, KVM, listening ports, accounts, sshd settings, mount options, conflicting packages such as
    Proxmox VE, and its firewall's forward and output chains, and gives the command that fixes each. A running cloud only gets warnings.
  - preflight - names masked units, blocked kernel modules, immutable files, and settings of sudo, PAM and apt that would stop ``site``.
  - preflight - warns about differing MTUs in a subnet, and about hosts with the same machine ID.
  - Health reports ``kvm_missing`` if a node has lost ``/dev/kvm``.
bugfixes:
  - preflight - a file system must hold only what goes there, so a small ``/var/log`` passes. Only a full disk stops a running cloud.
  - kvm_node - VMs migrate between cloned hosts. Each node's libvirt gets a UUID of its own, and restarts once without affecting VMs.
  - oneadmin_ssh - oneadmin can log in where sshd has ``UsePAM no``.
  - On hosts with another language, the wait for apt's lock and the cleanup of an interrupted backup job work as in English.
