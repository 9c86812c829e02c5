---
bugfixes:
  - If Ceph's manager leaked memory, the kernel killed VMs instead. The manager is now killed first, and at the latest at 2 GiB
    (``ceph_cluster_manager_memory_limit_mb``). ``site`` restarts the managers once.
  - A host did not mount CephFS again while one of its OSDs was waiting to restart.
  - A lasting fault of a link or disk suppressed the alerts about later problems, and health blamed it for unrelated stopped services.
  - Health begins its report with the hosts or services that have cost the quorum. It no longer advises restarting the services that only
    wait for them.
  - With a full pool in Ceph, VMs counted as protected, and the full ratio that health advised could be too low. Health now reports one
    problem, with a ratio above the fullest disk's usage. The HA manager waits for space instead of using up a VM's restart attempts.
    ``ceph_full`` no longer names a host.
