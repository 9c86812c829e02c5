---
minor_changes:
  - >-
    vm_failover - ``status`` and health report a VM as down if its disks return I/O errors, are stalled, or are on a mount that has failed.
    A VM is not protected while it migrates from a disabled node, or if the zone needs its node for the quorum.
  - >-
    vm_failover - add ``vm_failover_boot_timeout_s``. After a site-wide power cut, a late node gets ten minutes instead of five
    before it is fenced.
bugfixes:
  - >-
    vm_failover - a node that has lost Ceph is noticed by a request to an OSD, so its own monitor no longer hides the fault. It can be
    fenced by blocklisting, and steps down first if it is the leader.
  - vm_failover - a node whose storage is slow but still completes I/O is no longer fenced.
  - vm_failover - a node's address on the storage network is blocklisted even if it has disappeared with the link.
