---
minor_changes:
  - A cluster without VMs gets the best CPU model that all its nodes share, instead of ``qemu64``, on which RHEL 9 and current Windows do
    not boot. For a cluster with VMs, ``site`` only recommends one. ``kvm_node_cpu_model`` sets or disables it.
