---
minor_changes:
  - >-
    Every live migration ends. The node's agent lets the pause grow to ``one_migration_pause_ms`` (2000), and aborts a migration after
    ``one_migration_stall_s`` (300) at full throttle or without progress. Health reports that as ``migration_aborted``.
  - VMs get an I/O thread at their next start. Health names those that lack it (``vm_restart_advised``).
  - >-
    kvm_node - a new cluster of Intel servers gets a CPU model and features with which guests skip needless mitigations.
    For an existing one, ``site`` names the better model.
  - import_vm - Windows gets Hyper-V's enlightenments, and disks keep their I/O threads.
bugfixes:
  - maintain - ``maintain_update`` no longer skips a host whose VMs run a replaced QEMU, which health reports as ``vm_qemu_outdated``.
  - An update of OpenNebula is also rolled back if it breaks a front-end's web interface.
