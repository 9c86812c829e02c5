---
minor_changes:
  - datastore - with the cloud's own Ceph and OpenNebula 7.4, new volatile disks are RBD images. Existing ones stay files in CephFS.
  - health - report VMs that have disks or UEFI variables in the cloud's CephFS (``vm_needs_cephfs``) or have lost access to them
    (``vm_file_lost``), and a transfer driver that cannot create volatile disks (``volatile_driver_missing``).
bugfixes:
  - datastore - the context CDs of running VMs are readable again after ceph-fuse has crashed.
