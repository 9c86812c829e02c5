---
breaking_changes:
  - >-
    kvm_node - a VM on Ceph no longer starts while an unfenced node may still run it. If your own hook fences nodes and
    restarts their VMs, have it run ``nebula-disk-lock forget NODE`` on a working node after the fencing. Before you move a
    dead node's VMs with ``onevm migrate``, run ``nebula-vm-failover is-off NODE``.
bugfixes:
  - >-
    kvm_node - a VM that OpenNebula wrongly listed as off could be started a second time, and both copies wrote to its
    Ceph disks. A libvirt hook now refuses the second start. ``site`` restarts libvirt once, and VMs keep running.
  - >-
    patches - a poweroff, undeployment or termination no longer succeeds while libvirt is down (``confirmed_stops``).
  - >-
    patches - the disks of a VM that is listed as off are not deleted, resized, reverted or restored while a QEMU has
    them open (``open_disks``).
  - >-
    patches - a new VM could boot from the Ceph disk of a VM that a restored database had forgotten. That disk now goes
    to the trash for 30 days (``fresh_clones``).
  - patches - backups of Ceph disks work on OpenNebula 7.4.1, where they all failed.
