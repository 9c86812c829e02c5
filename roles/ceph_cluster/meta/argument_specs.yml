---
argument_specs:
  main:
    short_description: Deploy a Ceph cluster on the hosts of the group ceph_hosts
    description:
      - Installs monitors, managers, metadata servers and OSDs from packages, and creates the cloud's pools and file system.
      - Run on all of the cluster's hosts and clients in one play. Clients get the package source and C(/etc/ceph/ceph.conf).
    options:
      ceph_cluster_hosts:
        description: The cluster's hosts. If empty, the role does nothing. Defaults to the group C(ceph_hosts).
        type: list
        elements: str
      ceph_cluster_packages:
        description: Packages to install on the cluster's hosts.
        type: list
        elements: str
        default: [ceph-mds, ceph-mgr, ceph-mon, ceph-osd, udev]
      ceph_cluster_options:
        description: Global Ceph options, which add to or override the role's. Removing one here does not reset it.
        type: dict
        default: {}
      ceph_cluster_fast_failover:
        description: Detect a failed host in about 8 s. If false, Ceph's default timers apply.
        type: bool
        default: true
      ceph_cluster_hide_bcrypt:
        description: >-
          Hide Python's bcrypt from the manager on systems where it breaks all manager modules (Debian 13). The dashboard cannot work then.
        type: bool
        default: true
      ceph_cluster_manager_memory_limit_mb:
        description: Memory in MiB at which Ceph's manager is killed and restarted.
        type: int
        default: 2048
        version_added: 0.10.0
      ceph_cluster_rebuild_delay_s:
        description: Seconds for which an OSD may be down before Ceph rebuilds its replicas elsewhere.
        type: int
        default: 1200
      ceph_cluster_wait_s:
        description: Seconds to wait for each daemon, and for the pools to become active.
        type: int
        default: 300
