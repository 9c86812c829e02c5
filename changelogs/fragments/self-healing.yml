---
bugfixes:
  - oned stayed down after a crash or an update of MariaDB. Every service that the cloud needs now restarts after any exit, and oned
    waits for MariaDB.
  - On Debian 13, an update of systemd left the bridges with a wrong MTU and MAC address. ``site`` corrects their files without
    restarting an interface.
  - A restart or reload of nftables removed the security groups of running VMs, and a restart of ifupdown disconnected the VMs.
  - A VM that was killed during its migration could stay in libvirt's list, and then not restart (workaround ``stale_domains``).
  - Ceph stayed in ``HEALTH_ERR`` if a module of its manager failed on a fenced host. The manager now restarts.
minor_changes:
  - Health has the new codes ``bridge_mtu_wrong`` and ``vm_disconnected``.
