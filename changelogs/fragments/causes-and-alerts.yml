---
bugfixes:
  - A Ceph manager that leaked memory outlived the VMs. It is now killed before them, and at 2 GiB
    (``ceph_cluster_manager_memory_limit_mb``). ``site`` restarts the managers once.
  - CephFS was not mounted again while an OSD of its host waited for its restart.
  - A standing fault of a link or disk silenced the alerts of later problems, and status listed stopped services as its effects.
  - Status begins with the hosts or services that have cost the quorum, and advises no restart of what waits for them.
  - With a full pool in Ceph, VMs counted as protected, and the advised ratio could be too low. Health now reports one problem with a ratio
    for the fullest disk, and the HA manager waits for space instead of using up a VM's restarts. ``ceph_full`` no longer names a host.
