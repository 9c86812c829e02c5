---
minor_changes:
  - >-
    A full backup reads only the changed blocks of Ceph disks, and does not stage them. Large VMs are backed up beside the others.
    The first such backup of a VM uploads up to all of its data again, so the repository needs room for that.
bugfixes:
  - Volatile disks are backed up in a cloud with Ceph, and so are VMs with disks both in Ceph and in files.
  - The upload of a VM's backup to S3 uses the HTTP proxy.
