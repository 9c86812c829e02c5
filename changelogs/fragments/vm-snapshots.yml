---
minor_changes:
  - Snapshots of whole VMs work on Ceph, with all disks, UEFI variables and TPM state at one instant (docs/snapshots.md).
