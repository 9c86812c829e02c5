---
bugfixes:
  - A Ceph manager that leaked memory outlived the VMs. It is now killed before them, and at 2 GiB
    (``ceph_cluster_manager_memory_limit_mb``). ``site`` restarts the managers once.
  - CephFS was not mounted again while an OSD of its host waited for its restart.
