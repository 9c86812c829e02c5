---
minor_changes:
  - vm_failover - VMs with pinned CPUs fail over to a node that has the cores for them.
bugfixes:
  - >-
    vm_failover - a VM runs again if its node, the leader or its QEMU fails during a snapshot, ``disk-saveas``, hot-plug, resize, backup or
    cold migration. An operation that still progresses is left to finish, and health reports the VM as down meanwhile.
