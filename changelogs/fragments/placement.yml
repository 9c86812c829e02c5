---
bugfixes:
  - maintain, vm_failover - move VMs that have ``SCHED_REQUIREMENTS``, which FireEdge and the marketplace add by default, to a node that
    meets them.
  - maintain, vm_failover - choose only nodes that have the VM's huge pages, its CPU features and a compatible driver.
  - maintain - wait for a migration that an interrupted run left in progress before taking the node out of service.
minor_changes:
  - maintain - keep the rules of VM groups where possible, and warn otherwise. A group with ``NEBULA_HA_STRICT=YES`` stops the run instead.
  - maintain - ``maintain_return=true`` migrates the VMs back after the maintenance.
  - evacuation - add the options ``state`` and ``remember``, and the return value ``conflicts``.
