---
minor_changes:
  - >-
    backup - New clouds make full backups, because OpenNebula refuses snapshots of VMs with increments. An existing cloud keeps its mode
    until ``one_backup_incremental`` is set. Chains of increments are renewed on different nights, and less often on a slow link.
  - backup - ``one_backup_bandwidth_mbit`` limits the upload, and ``one_backup_window`` sets when a VM's backup may begin.
  - backup - A VM's backup needs time and staging space only for its allocated or changed data, and includes its UEFI variables.
  - >-
    backup - A run saves the control plane first, last and in between, begins with the VM whose backup is oldest, and continues after an
    interruption. A transfer fails only when it stalls. ``nebula.ha.backup`` and ``nebula-backup run`` show the progress, and by default
    wait without a time limit.
  - >-
    backup - Images are saved in a new format that holds only their allocated data, and unchanged persistent images are not read again.
    Earlier backups still restore, but earlier releases cannot restore the new format.
  - >-
    backup - A part of each repository is verified every day, and ``nebula-backup repair`` repairs damage. Deleting a backup no longer
    prunes: the service does that weekly.
  - >-
    health - ``vms_without_backup`` is a warning once a VM has had its turn. ``backup_too_slow``, ``backup_unrestorable``,
    ``backup_damaged`` and ``backup_unverified`` are new, and the report, the status page and the metrics show a run's progress.
  - >-
    restore - A VM's disks are written straight into thin, persistent images, without staging. The image of a disk that was not persistent
    is deleted when the VM is terminated. Front-ends get the package ``fuse3``.
  - restore - A restore shows its progress, outlives the connection and the controller, and resumes after an interruption.
  - restore - A whole cloud's VMs start by their HA priority, each as soon as it is ready. An image or VM that fails stops no other.
  - restore - A VM returns to its owner even if the owner's group no longer exists or the images exceed the owner's quota.
bugfixes:
  - backup - ``FS_FREEZE`` applies to VMs with Ceph disks.
  - backup - Cancelling the backup of a VM with Ceph disks stops the export on its node, and removes the snapshot.
security_fixes:
  - backup - The backup of a powered-off VM no longer obeys a qcow2 header that the guest has written to a raw disk.
