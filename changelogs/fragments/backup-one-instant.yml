---
bugfixes:
  - backup - all Ceph disks of a running VM are saved at one instant, for which a guest with several disks or ``FS_FREEZE`` pauses briefly.
    In earlier backups, data that spans disks may be inconsistent.
  - backup - a failed or expired freeze of Ceph disks is reported in the VM's log. A VM snapshot no longer fails if the guest's agent hangs.
