---
minor_changes:
  - >-
    vm_failover - in the mode ``act``, the hosts route around a broken path, limit their packets to the size that a link passes, and take a
    lossy host or a slow Ceph disk out of service while the others can carry on. ``vm_failover_gray_failures: false`` turns that off.
    TCP over a lossy link resends sooner and uses BBR meanwhile, so that the host's VMs can leave it.
bugfixes:
  - ceph_cluster - ``ceph_cluster_fast_failover`` no longer lets Ceph mark an OSD on a busy hard disk down sooner than by default.
