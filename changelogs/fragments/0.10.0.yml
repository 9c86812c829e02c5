---
release_summary: >-
  Fixes three faults that need no broken hardware: oned stayed down after a crash of MariaDB, an update of systemd
  gave the bridges a wrong MTU, and congestion took a healthy host out of service. The new playbook ``upgrade`` upgrades OpenNebula,
  Debian and Ceph. Read the next two sections, then run ``nebula.ha.site`` without tags and with all hosts up. oned restarts on one
  front-end at a time, and Ceph's managers once, while the VMs run.
security_fixes:
  - API gate - refuses further ways to have another user's encrypted value decrypted, and a malformed search that oned does not check.
  - >-
    patches - a security workaround could lose its effect unnoticed, if drivers were missing or FireEdge had changed. The affected
    operations now fail, or health reports ``guard_ineffective``.
  - >-
    vm_filter - a restart or reload of nftables removed the security groups of running VMs. With ``one_vm_isolation``, they now return at
    once.
breaking_changes:
  - API gate - refuses a ``NIC/IP6_GLOBAL``, ``DISK/POOL_NAME`` or similar attribute that a tenant has set, instead of removing it silently.
  - ceph_cluster - ``site`` refuses a ``one_ceph_repository`` with a newer release than the cluster's. Use ``upgrade`` for that.
  - health - in the JSON, mitigations have moved from a problem's ``sentence`` to its ``measures``, and ``ceph_full`` names no host.
  - patches - no running VM migrates to a node with an older QEMU series, unless you turn the workaround ``migration_direction`` off.
major_changes:
  - >-
    upgrade - takes a cloud to the next series of OpenNebula while its VMs run. It rehearses the migration, and returns to the old release
    if anything fails before the API opens. OpenNebula's own migrators are untested here: read ``docs/series.md`` first.
  - >-
    upgrade - with ``-e upgrade_debian=13``, upgrades the hosts from Debian 12 in place, one at a time. There is no way back, and only a
    part has been tested (``docs/tested.md``).
  - upgrade - with ``-e upgrade_ceph=true``, takes the cloud's own Ceph to the release in ``one_ceph_repository``.
minor_changes:
  - >-
    The manual covers a fourth host, a new virtual IP, the platform's CPU and undoing an update, and lists what tenants may send by
    attribute.
  - ceph_cluster - keys of the type ``aes256k`` (CVE-2025-30156) are accepted and kept. ``docs/ceph.md`` says how to get them.
  - drill - the steps ``tenant`` and ``restore`` alone need no confirmation, and ``drill.html`` lists the checks of ``tenant``.
  - >-
    health - begins with the hosts that have cost the quorum, and advises no restart of what only waits for them. It also names a NIC with
    errors, a slow SSD, a disconnected VM, a stalled operation, and an unfinished upgrade or key rotation.
  - maintain - ``-e maintain_bad_link=true`` takes a host whose link loses packets out of service, and ``-e maintain_done=true`` returns it.
  - nebula-ha - in a healthy cloud, ``status`` repeats only the outdated checks. ``unlisted`` also names templates that tenants cannot use.
  - preflight - warns if a VM can lease an address in ``one_server_accounts``, ``one_trusted_sources`` or ``one_prometheus_servers``.
  - runtime - an idle cloud starts fewer processes. ``leader_services_interval_s`` is now 60, and ``leader_services_timeout_s`` 120.
  - site - checks more of a new OpenNebula release before it changes a host. ``one_untested_series`` accepts a series after 7.4 that passes.
  - >-
    vm_failover - a node that is down or shutting down gets no new VMs, through ``RESERVED_CPU=100%``. A VM in a failure state gets five
    attempts. A slow disk's OSD stays stopped after the third time, if its host has room for the data.
# The notes sort these entries. Only the three that must come first begin with a capital letter.
bugfixes:
  - After a crash or an update of MariaDB, oned stayed down. It now waits for MariaDB, and the cloud's services restart after any exit.
  - >-
    An update of systemd on Debian 13 left the bridges with a wrong MTU and MAC address. ``site`` corrects their files, and restarts no
    interface.
  - >-
    Congestion, or 1% of packet loss, took a healthy host out of service. That now needs errors on the host's own NICs, or a cut path
    whose detour fails too. For other bad links, health suggests ``maintain_bad_link``.
  - >-
    api_gate - admits VMs from a copy of a template, as Cluster API, fog and Foreman create them, OneFlow's routers with prices, updates
    of a reservation with a VLAN, and more tags and characters.
  - backup - ``site`` prints the SSH key for a new SFTP repository even while its server does not respond.
  - >-
    ceph_cluster - if Ceph's manager leaked memory, the kernel killed VMs. The manager is now killed first, at the latest at
    ``ceph_cluster_manager_memory_limit_mb``. It also restarts if a module fails, and a restarting OSD no longer delays the mount of
    CephFS.
  - health - an OSD that waited for a CPU could count as a slow disk, and be stopped.
  - filters - ``plugins.filter.NAME`` has its class ``FilterModule`` again, which 0.9.0 had removed.
  - health - a lasting fault of a link or disk suppressed the alerts about later problems, and a saturated uplink could count as faulty.
  - kvm_node - a restart of ifupdown disconnected the VMs. A VM with ``OVMF_CODE.fd`` lost its UEFI variables on a node with Debian 13.
  - >-
    passwords - a dead Ceph disk stopped ``passwords_all`` halfway, with HA paused for a week. Stopping a monitor meanwhile hung the VMs
    with the old key, so the playbooks and mitigations no longer do.
  - maintain, restore - wait five minutes for oned to start, like ``site``, instead of two.
  - site - reports packages that lack ``onecfg upgrade``, instead of counting the configuration as migrated.
  - >-
    vm_failover - completes deployments, terminations, poweroffs and migrations that a fault has interrupted. A VM that was killed during
    its migration restarts, and terminating a VM whose node is down deletes its Ceph volumes.
  - vm_failover - on a saturated leader, the release of a fenced node could take minutes.
  - vm_failover - with a full Ceph pool, VMs counted as protected and used up their restart attempts. They now wait for space.
