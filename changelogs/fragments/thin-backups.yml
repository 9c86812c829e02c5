---
minor_changes:
  - backup - a VM's backup needs time and staging space only for its allocated or changed data, whatever the size of its disks.
  - backup - a VM's backup includes its UEFI variables.
bugfixes:
  - backup - ``FS_FREEZE`` applies to VMs with Ceph disks.
  - backup - cancelling the backup of a VM with Ceph disks stops the export on its node, and removes the snapshot.
security_fixes:
  - backup - the backup of a powered-off VM no longer obeys a qcow2 header that the guest has written to a raw disk.
