---
minor_changes:
  - kvm_node - ``kvm_node_cpu_ratio`` overcommits a node's CPUs, and ``init`` proposes 4. An existing cloud keeps its limit.
  - >-
    kvm_node - nodes also reserve memory for QEMU and backups, with or without Ceph, unless running VMs need it.
    ``kvm_node_extra_reserved_memory_mb`` adds to that, and preflight warns if ``kvm_node_reserved_memory_mb`` is lower.
  - health - report low memory (``memory_low``) and the kernel's kills (``memory_kills``).
  - maintain - warn of a target whose memory does not cover the overhead of the VMs that it takes.
bugfixes:
  - vm_failover - a lack of CPU alone no longer keeps a VM down, and a VM counts as protected only if there is memory for QEMU's overhead.
  - A host that runs out of memory kills backups first, and oned, MariaDB, HAProxy and the HA manager last.
