---
release_summary: >-
  Fixes vulnerabilities that any OpenNebula user could exploit: update soon. Read the next two sections, then run
  ``ansible-playbook -i inventories/mine nebula.ha.site`` without tags. It restarts oned, one front-end at a time, while the VMs run.
  To turn on a feature under "Major Changes", set its variables in ``group_vars/all/cloud.yml`` and run ``site`` again.
security_fixes:
  - >-
    Any user could run commands as oneadmin, and read other users' images, disks and VM logs and a node's files, through a VM's or an
    image's attributes or FireEdge. ``site`` installs guards. ``SECURITY.md`` lists each vulnerability, **and those that remain open**.
  - >-
    Backups - tenants could delete scheduled backups, and take other users' VMs out of the schedule with a backup job. The groups of
    ``one_groups`` can no longer create such jobs. A powered-off VM's backup obeyed a qcow2 header that the guest wrote to a raw disk.
  - >-
    Security groups have no effect with the driver ``bridge``, which ``init`` used to propose. **Set** ``VN_MAD: fw`` for ``lan`` in
    ``one_networks``. Existing NICs keep their driver: replace those of the VMs that health names (``docs/isolation.md``).
  - >-
    VMs can pose as a host or as another VM until you **set** ``one_vm_isolation: true``, as ``init`` does. First exempt routers and the
    like, and afterwards migrate the running VMs (``docs/isolation.md``). Security groups then also hold while a VM starts or migrates.
breaking_changes:
  - >-
    Backups - a VM's next full backup on Ceph may upload all its data again, so **the repository needs room for that**. Earlier releases
    cannot restore new backups of images. New clouds make full backups; existing ones keep their mode. Pruning frees space only weekly.
  - Ceph - a down OSD is rebuilt after 20 minutes, not 10. ``ceph_cluster_rebuild_delay_s`` replaces your ``mon_osd_down_out_interval``.
  - >-
    Defaults - ``one_log_retention`` is 50000 and ``one_limit_purge`` 1000. ``backup_timeout_s`` and ``maintain_migration_timeout_s`` are 0
    (no limit). Migrations slow a busy guest (``one_migration_auto_converge``). A late node gets 10 minutes after a power cut, not 5.
  - Firewalls - in any of your own, open TCP port 2650 of all hosts to the front-ends.
  - >-
    Inventory - preflight refuses values of the wrong type, such as an unquoted ``20:21``, and LDAP or ACME settings that cannot work.
    An account's ``VM_QUOTA``, which had no effect, is enforced. ``playbook_dir`` has changed, so base paths on ``inventory_dir``.
  - Logs - a VM's log and its files in ``/var/lib/one/vms`` are **deleted** after a year without a change (``logs_vm_keep_days``).
  - Nodes - ``site`` renames a node that is registered by address, by FQDN or as ``localhost`` to its inventory name.
  - Patches - if a security patch does not apply after an update of OpenNebula, oned does not start (``roles/patches/README.md``).
  - >-
    Users - only administrators may set ``NEBULA_HA_PRIORITY``, ``OS/KERNEL``, a NIC's wiring and more, or create images from ``/var/tmp``.
    Existing values stay. A VM's owner needs the right to use its images, unless an administrator chose them (``docs/tenants.md``).
  - VMs - each gets a serial port and a random number generator at its next boot. On 7.4 with the cloud's Ceph, new volatile disks are RBD.
major_changes:
  - >-
    Backups - owners can now back up and restore their VMs (``one_backup_user_limit``, 10 each). A cloud without backups needs
    ``one_backup_repository``, and ``nebula.ha.secrets`` before ``site`` (``docs/backup.md``). For a copy that nobody in the cloud can
    change, add a host to the group ``backup_copy_hosts`` and run ``nebula.ha.backup_copy`` (``docs/backup-copy.md``).
  - Certificates - set ``one_acme_directory`` and ``one_service_name``, and the load balancers order their own (``docs/certificates.md``).
  - >-
    DHCP for guests - add ``DHCP: true`` to a network such as ``lan`` in ``one_networks``. It needs ``one_vm_isolation: true``.
  - >-
    Gateways - set ``one_gateway_uplinks: [lan]``. A private network with ``UPLINK: lan`` then gets highly available NAT, DNS and public
    addresses (``docs/gateways.md``). This also switches VXLAN to unicast, as ``one_vxlan_unicast: true`` does without gateways.
  - >-
    Snapshots of whole VMs work on Ceph, but not with incremental backups, the default up to 0.6.0. In such a cloud, set
    ``one_backup_incremental: false``, which applies from each VM's next backup (``docs/snapshots.md``).
  - Tenants - declare ``one_groups``, ``one_users`` and ``one_security_groups``, and ``one_ldap`` for a directory (``docs/tenants.md``).
minor_changes:
  - >-
    backup - read only the changed blocks of Ceph disks, resume after an interruption, and verify a part of the repository daily. Add
    ``one_backup_keep_weeks``, ``one_backup_keep_months``, ``one_backup_window`` and ``one_backup_bandwidth_mbit``.
  - frontend - ``one_oned_settings``, ``one_monitord_settings`` and ``one_kvm_settings`` set further keys of OpenNebula's configuration.
  - health - report degraded RAID arrays and bonds, failing disks, stalled replication, VMs with I/O errors and an expiring CA.
  - import_vm, uninstall - these new playbooks make a VM from an OVA, a disk file or a Proxmox VE guest, and remove the cloud.
  - init - this new playbook reads blank hosts or an existing cloud and writes the inventory. Adoption now also takes SQLite and Raft hooks.
  - nebula-ha - this new command on every front-end shows the cloud's status and events, and packs a bug report, also without quorum.
  - restore - show progress, resume, and start VMs by their HA priority. ``restore_list`` and ``restore_file`` get single files.
  - site - run without a host that is down, while quorum holds (``docs/server-down.md``). Each part has a tag, such as ``resources``.
bugfixes:
  - backup - ``FS_FREEZE``, cancelling and ``onevm restore`` work with Ceph disks. Volatile disks and UEFI variables are saved.
  - frontend - a full Raft log, which an idle cloud has after ten weeks, no longer costs writes and elections.
  - frontend - an image or upload that would fill a host's disk is refused, and a leader whose disk is full hands over.
  - maintain - wait for operations on VMs before stopping the leader. A failed run enables the node and aborts its migration.
  - module_utils, plugin_utils - released import paths accept their released arguments again. ``built_modules`` stays removed.
  - site - a zone that lists its servers by host name, as one-deploy's does, is no longer stopped on all front-ends at once.
  - vm_failover - a VM runs again after a failure during a snapshot, hot-plug or backup, and only on a node that has its CPU model.
  - vm_failover - a dead BMC delays other fencing by 3 s, not two minutes. A node that has lost Ceph is fenced; one with slow I/O is not.
  - vm_failover - a fenced node freezes a stale VM even if QEMU is blocked. A VM that its owner powered off on a busy node stays off.
