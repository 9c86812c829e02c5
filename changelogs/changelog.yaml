---
ancestor: null
releases:
  0.1.0:
    changes:
      major_changes:
        - FireEdge (7.4) or Sunstone (6.10) on several hosts, with shared sessions.
        - KVM nodes on existing shared storage or Ceph, with VM failover and fencing
          by BMC or Ceph blocklist.
        - The playbooks ``site``, ``preflight``, ``health``, ``topology``, ``recover``,
          ``remove``, ``maintain``, ``secrets`` and ``passwords``.
        - Three to nine front-ends with Raft, behind load balancers with TLS and a
          virtual IP. Existing zones can be adopted.
        - Virtual networks, images, templates and datastores that are declared in
          the inventory.
      release_summary: Released on 2026-12-25. Deploys and operates a highly available
        OpenNebula cloud on three or more hosts. Early builds with this version number
        support only OpenNebula 6.10, and lack Ceph, VM failover, ``maintain`` and
        declared resources.
    release_date: '2026-12-25'
  0.5.0:
    changes:
      breaking_changes:
        - 'Address ranges that you added or enlarged in ``one_networks`` are applied
          to existing networks. ``PERMISSIONS: 0644`` and MAC addresses that YAML
          reads as numbers must be quoted.'
        - Ceph fencing in 0.1.0 may have blocklisted a healthy node. ``site`` then
          ends with ``ceph_blocklisted`` and the remedy; it does not remove the entry.
        - Clustered services are excluded from unattended-upgrades and needrestart.
          Install their updates with ``maintain`` and ``maintain_update=true``.
        - 'If your build of 0.1.0 has no role ``logs``, archive old logs first, because
          only the 30 newest files of each log in ``/var/log/one`` are kept. Users
          must log in again before they can open consoles. You can remove ``one_version:
          6.10.5``, which the public repository does not offer.'
        - Inline role parameters must be options of the role's ``main`` entry point.
          Pass other variables with ``vars``.
        - Nodes run ``nebula-vm-agent`` on TCP port 2641. Open that port to the front-ends
          in any other firewall.
        - Plays, tasks and messages have new wording. Update scripts that match on
          it or use ``--start-at-task``. Health codes are unchanged.
        - Preflight rejects IPv6 addresses in ``one_subnet`` and ``one_ceph_monitors``.
          For new clouds, NFS 3 and GlusterFS with write-behind are rejected.
        - The first ``site`` may restart the front-ends, one at a time. It starts
          no VM that was off.
        - 'With ``vm_failover_mode: act``, ``health`` and ``site`` exit with an error
          while a VM is down, the HA manager is stopped or a node''s agent does not
          respond.'
      bugfixes:
        - balancer - a certificate replaces the installed one only if HAProxy accepts
          it.
        - balancer - a planned stop lets open requests finish, and clients follow
          the virtual IP after a network partition.
        - common - oned waits for chrony at boot, because a backward clock step could
          leave the zone without a leader.
        - datastore - changed mount options no longer remount the storage under running
          VMs, and storage that is down no longer delays the boot.
        - fireedge - logins no longer fail with HTTP 500 without the workaround ``fireedge_sessions``,
          or on a release other than 7.4.0.
        - kvm_node - live migration no longer needs DNS. UEFI VMs start on Debian
          13, and AppArmor allows Ceph disks and hot-plugged NICs.
        - remove - removed hosts leave VM failover and the Ceph datastores, and their
          web interface is stopped.
        - resources - backslashes are stored as typed. The next run repairs templates
          in which they were doubled.
        - site - ``--skip-tags`` omits only the named step, and the next full run
          does the pending restarts.
        - site, maintain, recover - an interrupted package installation, address change
          or recovery is finished by the next run.
        - vm_failover - Ceph fencing blocklists only the failed node, and a slow Ceph
          no longer freezes a healthy node's VMs.
        - vm_failover - IPMI fencing works on Debian 12.
        - vm_failover - a node that only filters pings is not fenced, and a VM that
          a user stopped is not restarted.
      major_changes:
        - Backups - ``one_backup_repository`` enables scheduled backups with restic.
          ``restore`` restores a VM, the control plane or the whole cloud. See ``docs/backup.md``.
        - Ceph - the hosts of the group ``ceph_hosts`` get a Ceph cluster, so three
          hosts with a blank disk each need no other storage. See ``docs/ceph.md``.
        - Host networking - ``one_bridge`` and ``one_interfaces`` declare bridges,
          bonds and VLANs, with automatic rollback. Ceph and live migration can have
          dedicated networks. See ``docs/networking.md``.
        - Monitoring - a mail address or a webhook enables continuous health checks,
          alerts and a status page. ``test_alert`` checks the delivery. See ``docs/monitoring.md``.
        - Playbooks - ``drill`` tests failover on your own cloud, ``pause`` pauses
          VM high availability, and ``shutdown`` shuts the cloud down gracefully.
        - 'VM high availability - ``vm_failover_mode: act`` restarts VMs by priority
          after a QEMU crash, a node reboot or a site-wide power failure. It also
          fences nodes that hang or lose their root disk or storage, and ``vm_failover_watchdog``
          fences nodes without a BMC. See ``docs/vm-ha.md``.'
      minor_changes:
        - datastore - support NFS exports with ``root_squash``. CephFS mounts recover
          after blocklisting.
        - health - report which VMs are protected (JSON key ``protection``), the status
          of each BMC, and hosts that are blocklisted in Ceph.
        - kvm_node - support virtual TPMs. VMs keep their TPM state and UEFI variables
          through a failover.
        - maintain - respect ``SCHED_REQUIREMENTS``, huge pages, CPU features and
          VM groups when choosing a target. ``maintain_return`` migrates the VMs back.
        - preflight - check numeric ranges, certificates, BMC settings and declared
          networks. Accept Ubuntu 24.04 for 7.4, as untested.
        - resources - add ``one_vm_groups``, and ``one_rebalance`` for OneDRS. Accept
          sizes with units and one-deploy's form of networks.
        - roles - Ansible validates a public role's variables when your own playbook
          calls it.
        - site - errors of a service that does not start include the last lines of
          its logs.
      release_summary: 'Released on 2026-12-29. Adds hyperconverged Ceph, an HA manager
        for VMs, monitoring, backups and host networking. There are no releases 0.2
        to 0.4: plugins that name them in ``version_added`` were in later builds of
        0.1.0.'
      removed_features:
        - plugin_utils - remove ``built_modules``. The ``preload`` callback ignores
          its option ``compiled``; delete ``~/.ansible/nebula.ha``.
      security_fixes:
        - balancer - FireEdge's login cookie lacked the ``Secure`` attribute.
        - balancer - a private key inside the ``one_certificate`` file was world-readable
          on load balancers. Replace the key if other users can log in there.
        - firewall - the unencrypted gRPC port of OpenNebula 7.4 (2634) was open to
          everyone.
        - preflight, repository - errors, diffs and the journal could show passwords,
          private keys, and credentials in URLs or mount options.
        - resources - guest passwords in ``one_templates`` appeared in diffs and a
          front-end's journal. Change them if others can read it.
        - vm_failover - the BMC password was on the command line of ``ipmitool``,
          and ``ssl_insecure=false`` disabled certificate verification.
    release_date: '2026-12-29'
  0.6.0:
    changes:
      breaking_changes:
        - The first ``site`` may restart the front-ends, one at a time.
        - backup - ``one_backup_schedule`` rejects unquoted times that YAML reads
          as numbers, such as ``0300`` or ``22:30``, and reads ``2,22:30`` as 02:30
          and 22:30. ``one_backup_repository`` rejects ``s3://BUCKET/PREFIX`` and
          ``sftp:USER@HOST:PORT``. Preflight shows the correct form.
        - host_network - preflight rejects an address on Open vSwitch, and configuration
          lines that cannot move with an address. On hosts that 0.5.0 has configured,
          check the marked block in ``/etc/network/interfaces`` for a standby address
          or the NIC's old name.
        - kvm_node - a cluster without VMs gets the best CPU model that its nodes
          share instead of ``qemu64``, on which RHEL 9 and current Windows do not
          boot. Clusters with VMs are unchanged. ``kvm_node_cpu_model`` sets or disables
          the model.
        - 'monitoring - if your own Power Automate or Logic Apps workflow parses Alertmanager''s
          JSON, set ``one_alert_format: webhook``. Preflight rejects ``smtps://``
          on a port other than 465, where Alertmanager would not use TLS.'
        - site - ``--tags install`` and ``--tags service`` also write the configuration
          of backups, Alertmanager and VM failover, and Ceph's keyring.
      bugfixes:
        - backup - find an S3 bucket's region (``one_backup_s3_region`` is empty by
          default), and accept a bucket in a known provider's host name.
        - backup - report an unreachable server once, after 10 seconds.
        - ceph_cluster - disable ``ceph-crash``, which has no key and retried its
          reports forever. They remain in ``/var/lib/ceph/crash``.
        - fireedge, frontend, kvm_node - install ``opennebula-guacd`` and the programs
          that OpenNebula's drivers call.
        - frontend - run OpenNebula's drivers at normal priority (``frontend_driver_nice``).
          On a busy host, logins timed out and oned did not start.
        - health - confirm a timeout before reporting an outage.
        - host_network - an existing bond keeps its mode and options. Without ``mode``,
          it was rebuilt as active-backup.
        - monitoring - stop the heartbeat while no alert can be delivered, and greet
          the mail server with a full name.
        - preflight - warn about Sunstone's trusted networks only on 6.10.
        - repository - run ``onecfg upgrade`` after an update of OpenNebula.
        - site, remove, shutdown - stay within sshd's connection limits in clouds
          with more than ten nodes.
        - vm_failover - fence agents ignore proxy variables, and stalled storage is
          no longer reported as a lack of capacity.
      minor_changes:
        - Modules, filters and lookups that only serve the roles are marked as internal.
        - The new ``make soak`` has the repetitions, variants and emulated clouds
          of ``make test-all``. ``make docsite`` builds the plugins' manual.
        - The shared Python code in ``module_utils`` and ``plugin_utils`` is private
          (``_name``), and may change in any release. The import paths and names of
          earlier releases keep working.
        - Variables and one group have standard names, such as ``one_virtual_ip``
          for ``one_floating_address``, ``vm_failover_bmc`` for ``vm_failover_board``,
          ``one_leader_wait_s`` for ``one_call_patience_s``, ``one_allow_local_images``
          for ``one_images_without_share``, and the group ``one_web_hosts`` for ``sunstones``.
          The former names keep working; ``docs/reference.md`` lists them all.
        - ceph_cluster - the error for a disk in use names the volume group, array,
          encrypted volume or multipath device, and how to release it.
        - host - add the option ``hosts``, which registers several nodes in one call.
        - host_network - bonds accept ``lacp_rate`` and ``xmit_hash_policy``.
        - http_proxy - ``one_http_proxy`` and ``one_no_proxy`` set a proxy for apt,
          image downloads, backups to S3 and alerts.
        - monitoring - send alerts to Slack, Discord, Telegram and Microsoft Teams.
          Add ``one_smtp_port`` and ``one_smtp_hello``.
        - resources - accept declarations in OpenNebula's template syntax. ``site``
          continues after a failed resource, and reports it at the end.
        - service, text_files - set owners and modes, and accept ``secret_files``
          and ``directories``.
        - site - a run without changes is faster.
      release_summary: 'Released on 2026-12-30. Fixes vulnerabilities that any OpenNebula
        user could exploit: update soon. Adds an HTTP proxy, alerts to chat services,
        a default CPU model and standard names for variables. Former names keep working,
        and ``site`` takes over a cloud of any earlier version while its VMs run.'
      security_fixes:
        - frontend, backup - any user could copy another user's backup into an image,
          and run commands as oneadmin through an image's ``PATH`` and other attributes.
          ``site`` installs a guard for OpenNebula's datastore driver. ``SECURITY.md``
          describes the exposure and what to check.
        - service, text_files - file contents were written to the host's journal.
        - text_blocks - a symbolic link in place of oneadmin's ``authorized_keys``
          could give oneadmin a copy of any file.
        - vm_failover - after a leader change during its start or live migration,
          a VM ran without its security groups and VLAN tags. Missing iptables rules
          are now repaired in the mode ``act``, and reported in the mode ``report``.
          For a VM in an Open vSwitch network, or in a ``bridge`` network with VLAN
          trunks, run ``sudo -u oneadmin nebula-vm-failover finish-network ID``.
    fragments:
      - 0.6.0.yml
    modules:
      - description: Install corrections into OpenNebula's backup drivers (internal)
        name: backup_drivers
        namespace: ''
      - description: Check a load balancer's certificate and find the interface for
          its virtual IP (internal)
        name: balancer_info
        namespace: ''
      - description: Set the default CPU model of clusters, and check that their nodes
          support it (internal)
        name: cpu_model
        namespace: ''
      - description: List the CPU models that VMs can use on a node (internal)
        name: cpu_model_info
        namespace: ''
      - description: Configure apt and OpenNebula's drivers for an HTTP proxy (internal)
        name: http_proxy
        namespace: ''
      - description: Configure libvirt on a node and start its units (internal)
        name: libvirt_host
        namespace: ''
      - description: Download the signing key of an apt repository (internal)
        name: repository_key
        namespace: ''
      - description: Give a user an SSH key pair and the keys of the hosts that it
          connects to (internal)
        name: ssh_client
        namespace: ''
    plugins:
      filter:
        - description: Read a variable of another host under its current or former
            name (internal)
          name: host_variable
          namespace: null
        - description: List the destinations that bypass the HTTP proxy (internal)
          name: no_proxy
          namespace: null
        - description: Select the HTTP proxy for a URL (internal)
          name: proxy_for
          namespace: null
        - description: Tag a task that serves several of the steps install, configure
            and service (internal)
          name: step_tags
          namespace: null
      lookup:
        - description: Render a role's templates without copying the host's variables
            (internal)
          name: template
          namespace: null
    release_date: '2026-12-30'
  0.7.0:
    changes:
      breaking_changes:
        - Backups - a VM's next full backup on Ceph may upload all its data again,
          so **the repository needs room for that**. Earlier releases cannot restore
          new backups of images. New clouds make full backups; existing ones keep
          their mode. Pruning frees space only weekly.
        - Ceph - a down OSD is rebuilt after 20 minutes, not 10. ``ceph_cluster_rebuild_delay_s``
          replaces a ``mon_osd_down_out_interval`` that was set by hand.
        - Defaults - ``one_log_retention`` is 50000 and ``one_limit_purge`` 1000.
          ``backup_timeout_s`` and ``maintain_migration_timeout_s`` are 0 (no limit).
          Migrations slow a busy guest (``one_migration_auto_converge``). A late node
          gets 10 minutes after a power cut, not 5.
        - Firewalls - in any of your own, open TCP port 2650 of all hosts to the front-ends.
          Gateways also need VRRP and VXLAN (``docs/networking.md``).
        - Inventory - preflight refuses values of the wrong type, such as an unquoted
          ``20:21``, and LDAP or ACME settings that cannot work. An account's ``VM_QUOTA``,
          which had no effect, is enforced. ``playbook_dir`` has changed, so base
          paths on ``inventory_dir``.
        - Logs - a VM's log and its files in ``/var/lib/one/vms`` are **deleted**
          after a year without a change (``logs_vm_keep_days``).
        - Nodes - ``site`` renames a node that is registered by address, by FQDN or
          as ``localhost`` to its inventory name.
        - Patches - if a security patch does not apply after an update of OpenNebula,
          oned does not start (``roles/patches/README.md``).
        - Users - only administrators may set ``NEBULA_HA_PRIORITY``, ``OS/KERNEL``,
          a NIC's wiring and more, or create images from ``/var/tmp``. Existing values
          stay. A VM's owner needs the right to use its images, unless an administrator
          chose them (``docs/tenants.md``).
        - VMs - each gets a serial port and a random number generator at its next
          boot. On 7.4 with the cloud's Ceph, new volatile disks are RBD.
      bugfixes:
        - backup - ``FS_FREEZE``, cancelling and ``onevm restore`` work with Ceph
          disks. Volatile disks and UEFI variables are saved.
        - frontend - a full Raft log, which an idle cloud has after ten weeks, no
          longer costs writes and elections.
        - frontend - an image or upload that would fill a host's disk is refused,
          and a leader whose disk is full hands over.
        - maintain - wait for operations on VMs before stopping the leader. A failed
          run enables the node and aborts its migration.
        - module_utils, plugin_utils - released import paths accept their released
          arguments again. ``built_modules`` stays removed.
        - site - a zone that lists its servers by host name, as one-deploy's does,
          is no longer stopped on all front-ends at once.
        - vm_failover - a VM runs again after a failure during a snapshot, hot-plug
          or backup, and only on a node that has its CPU model.
        - vm_failover - a dead BMC delays other fencing by 3 s, not two minutes. A
          node that has lost Ceph is fenced; one with slow I/O is not.
        - vm_failover - a fenced node freezes a stale VM even if QEMU is blocked.
          A VM that its owner powered off on a busy node stays off.
      major_changes:
        - Backups - owners can now back up and restore their VMs (``one_backup_user_limit``,
          10 each). A cloud without backups needs ``one_backup_repository``, and ``nebula.ha.secrets``
          before ``site`` (``docs/backup.md``). For a copy that nobody in the cloud
          can change, add a host to the group ``backup_copy_hosts`` and run ``nebula.ha.backup_copy``
          (``docs/backup-copy.md``).
        - Certificates - set ``one_acme_directory`` and ``one_service_name``, and
          the load balancers order their own (``docs/certificates.md``).
        - 'DHCP for guests - add ``DHCP: true`` to a network such as ``lan`` in ``one_networks``.
          It needs ``one_vm_isolation: true``.'
        - 'Gateways - set ``one_gateway_uplinks: [lan]``. A private network with ``UPLINK:
          lan`` then gets highly available NAT, DNS and public addresses (``docs/gateways.md``).
          This also switches VXLAN to unicast, as ``one_vxlan_unicast: true`` does
          without gateways.'
        - 'Snapshots of whole VMs work on Ceph, but not with incremental backups,
          the default up to 0.6.0. In such a cloud, set ``one_backup_incremental:
          false``, which applies from each VM''s next backup (``docs/snapshots.md``).'
        - Tenants - declare ``one_groups``, ``one_users`` and ``one_security_groups``,
          and ``one_ldap`` for a directory (``docs/tenants.md``).
      minor_changes:
        - backup - read only the changed blocks of Ceph disks, resume after an interruption,
          and verify a part of the repository daily. Add ``one_backup_keep_weeks``,
          ``one_backup_keep_months``, ``one_backup_window`` and ``one_backup_bandwidth_mbit``.
        - frontend - ``one_oned_settings``, ``one_monitord_settings`` and ``one_kvm_settings``
          set further keys of OpenNebula's configuration.
        - health - report degraded RAID arrays and bonds, failing disks, stalled replication,
          VMs with I/O errors and an expiring CA.
        - import_vm, uninstall - these new playbooks make a VM from an OVA, a disk
          file or a Proxmox VE guest, and remove the cloud.
        - init - this new playbook reads blank hosts or an existing cloud and writes
          the inventory. Adoption now also takes SQLite and Raft hooks.
        - nebula-ha - this new command on every front-end shows the cloud's status
          and events, and packs a bug report, also without quorum.
        - restore - show progress, resume, and start VMs by their HA priority. ``restore_list``
          and ``restore_file`` get single files.
        - site - run without a host that is down, while quorum holds (``docs/server-down.md``).
          Each part has a tag, such as ``resources``.
      release_summary: 'Released on 2027-01-01. Fixes vulnerabilities that any OpenNebula
        user could exploit: update soon. Read the next two sections, then run ``ansible-playbook
        -i inventories/mine nebula.ha.site`` without tags. It restarts oned, one front-end
        at a time, while the VMs run. To turn on a feature under "Major Changes",
        set its variables in ``group_vars/all/cloud.yml`` and run ``site`` again.'
      security_fixes:
        - Any user could run commands as oneadmin, and read other users' images, disks
          and VM logs and a node's files, through a VM's or an image's attributes
          or FireEdge. ``site`` installs guards. ``SECURITY.md`` lists each vulnerability,
          **and those that remain open**.
        - Backups - tenants could delete scheduled backups, and take other users'
          VMs out of the schedule with a backup job. Groups that ``site`` created
          can no longer create such jobs; for others, see ``docs/tenants.md``. A powered-off
          VM's backup obeyed a qcow2 header that the guest wrote to a raw disk.
        - 'Security groups have no effect with the driver ``bridge``, which ``init``
          used to propose. **Set** ``VN_MAD: fw`` for ``lan`` in ``one_networks``.
          Existing NICs keep their driver: replace those of the VMs that health names
          (``docs/isolation.md``).'
        - 'VMs can pose as a host or as another VM until you **set** ``one_vm_isolation:
          true``, as ``init`` does. First exempt routers and the like, and afterwards
          migrate the VMs that health names (``docs/isolation.md``). Security groups
          then also hold while a VM starts or migrates.'
    fragments:
      - 0.7.0.yml
    release_date: '2027-01-01'
  0.8.0:
    changes:
      breaking_changes:
        - Backups of earlier releases - **a VM's last writes before it was undeployed,
          stopped or suspended were not saved**, though health counted it as backed
          up. The next round stages each such VM in the shared system datastore and
          uploads it, so leave room there and in the repository.
        - Backups of earlier releases - a running VM's disks were saved at different
          instants, so **data that spans disks may be inconsistent**. A guest with
          several Ceph disks or ``FS_FREEZE`` now pauses briefly, and a failed freeze
          is reported in its log.
        - Backups that earlier releases restored - a restore in place could **overwrite
          a newer disk** that had the ID of a detached one. A directory from NTFS
          silently lacked its ACLs and some files, and one on NFS came back empty.
          These now fail with the cause; the NTFS archive is still written.
        - Compatibility - existing backups stay restorable, but earlier releases cannot
          restore new backups of VMs.
        - DHCP - a NIC's own ``GATEWAY`` and ``DNS`` take precedence. If you have
          changed them in a network, older NICs get the former values at their next
          start or migration, and **may lose their router**. Health lists those VMs,
          and ``docs/dhcp.md`` has the remedy.
        - Firewalls - in any of your own, open TCP ports 2651 and 2652 of the front-ends
          to the cloud's hosts.
        - OpenNebula's API - before ``site``, list the address of any portal that
          uses serveradmin or another server account in ``one_server_accounts``. ``system.multicall``
          and requests of over 4 MiB are refused, and **tenants cannot edit a NIC
          in the web interface**; ``roles/api_gate/README.md`` has all rules. Sunstone
          6.10 cannot select other zones.
        - Playbooks refuse an argument of ``-e`` that Ansible has cut at a space or
          altered at a backslash, and show the JSON form.
      bugfixes:
        - backup - an owner's backup without the volatile disks no longer counts in
          health. A restore in place survives a dropped connection.
        - backup - an owner's first backup or a grown disk no longer uploads the whole
          VM again. Pruning runs daily, without a limit of 32 GiB.
        - fireedge - VNC consoles work on dedicated web hosts.
        - frontend - a leader whose database hangs or is read-only hands over, and
          an oned that starts slowly no longer deposes the leader.
        - frontend - after a power cut, a former leader that started slowly could
          skip a committed write (``record_skipped``).
        - gateway - take no address of a host or router, and report failures in ``UPLINK_STATUS``.
        - health - report nodes that are missing, disabled or not monitored, and any
          probe that crashes. A node registered twice fails ``site``.
        - patches - a patch counts as applied only if the code that it overrides exists,
          and more patches have a switch in ``one_workarounds_off``.
        - patches - hundreds of pending VMs do not stop the scheduler, guests can
          scale services, and oned survives a NUMA node without cores.
        - site - a new cloud's first VM does not stay pending. With ansible-core 2.22,
          ``oneadmin`` is not shown as ``$REDACTED$``.
        - vm_failover - an HA manager that hangs is restarted, and no VM counts as
          protected meanwhile.
      minor_changes:
        - drill - the step ``tenant`` checks DHCP, a security group, a console, a
          snapshot, a backup and the main guards, without an outage.
        - fireedge - requests are faster, open pages show new states, and sessions
          are shared on releases after 7.4.0.
        - health - report hung processes, a stalled scheduler, unshared web sessions
          and a nearly full connection tracking table, which ``site`` enlarges.
        - nebula-ha - ``audit`` lists changes, refusals and failed logins. ``status``
          uses recent results unless you give ``--fresh``.
        - networks - preflight and health compare VM networks with the hosts and with
          each other. DHCP serves ``ROUTES`` and follows ``METRIC``.
        - site - a new cloud gets the newest tested OpenNebula. An update is checked
          before any host changes, rolls back a front-end that does not become healthy,
          and copies the new drivers to the nodes.
        - site, health - need less CPU time. Add ``internal_poll_interval`` and ``interpreter_python``
          to your ``ansible.cfg`` (``docs/install.md``).
        - vm_failover - VMs start faster, and those with the highest ``NEBULA_HA_PRIORITY``
          get a head start.
      release_summary: 'Released on 2027-01-02. Fixes vulnerabilities that any OpenNebula
        user could exploit, and faults of backups: update soon. Read the next two
        sections, then run ``nebula.ha.site`` without tags and with all hosts up,
        and ``nebula.ha.backup``. oned restarts on one front-end at a time, while
        the VMs run.'
      security_fixes:
        - Any user could act as an administrator, forge the attributes of their VMs
          and images, add others' VMs to a backup job, and remove a NIC's bandwidth
          limits. Requests now pass an API gate, which also slows password guessing.
          ``SECURITY.md`` says **what to check**.
        - FireEdge's cookies revealed a server token, and a console could connect
          to another VM.
        - The secrets that OpenNebula generates are weak. ``site`` replaces serveradmin's
          password once, which ends all web sessions. If untrusted users have accounts,
          also run ``nebula.ha.passwords``. Then update your own copies of it from
          ``/var/lib/one/.one/sunstone_auth``.
        - URLs - a login in ``one_source`` reached the hosts' journals, as did credentials
          in other URLs and further settings with ansible-core 2.22. Change them.
    fragments:
      - 0.8.0.yml
    release_date: '2027-01-02'
  0.9.0:
    changes:
      breaking_changes:
        - Attributes - a user outside the group oneadmin cannot set ``OS/UUID``, a console's address, a
          network's MTU or bandwidth, or shell syntax that a driver reads, unless
          ``one_allow_list_extra`` admits it. Names cannot contain ``^``, and ``CONTEXT/PASSWORD``
          cannot look encrypted.
        - Backups - VMs leave a repository of more than 2 TiB or 64 VMs over 64 days.
          Each is uploaded again, and is stored twice until its earlier backups expire.
        - Images - users cannot download from private addresses, unless ``one_image_mirrors``
          lists the server. Behind an HTTP proxy that needs host names, list the servers
          too, or set ``one_http_proxy_filters``. A user's image must be raw, ISO,
          qcow2, VMDK, VDI, VHD or VHDX.
        - Limits - no object may grow beyond 512 KiB. Outside the group oneadmin,
          a user may own 1,000 objects of each kind without a quota (``api_gate_objects_per_user``)
          and about 1,100 security rules. One address may hold 1,000 connections (``balancer_client_connections``),
          so raise that for a large proxy. Set ``balancer_api_connections`` for the
          front-ends too.
        - OneFlow - a service changes only what its owner owns. If you have changed
          a service's owner, also ``onevnet chown`` its networks.
        - '``one_server_accounts`` - an address with a prefix length, such as ``192.0.2.201/24``,
          is refused. Write the address alone.'
      bugfixes:
        - A host that runs out of memory kills backups first, and oned, MariaDB, HAProxy
          and the HA manager last.
        - backup - a stopped VM, or one with increments, had no backup if a disk held
          over 1 TiB.
        - backup - two backups whose IDs began alike neither restored nor expired.
        - ceph_cluster - an OSD that keeps exiting stays out for a growing time, and
          one on a busy hard disk is not marked down early.
        - frontend - a slow start of oned, or a follower with a bad link, no longer
          causes an election.
        - frontend - after ``recover`` or an adoption, the second front-end could
          elect itself as it joined, and **overwrite recent writes**.
        - maintain - ``maintain_update`` no longer skips a host whose VMs run a replaced
          QEMU.
        - nebula-ha - ``audit`` names a portal's server account, and ``--since`` refuses
          ambiguous dates.
        - patches - terminating a VM with Ceph disks completes if an election interrupts
          it.
        - recover - commits a log record that is too large to replicate, which blocked all writes.
        - site - an update of OpenNebula is also rolled back if it breaks the web
          interface. VMs migrate between cloned hosts.
        - vm_failover - a lack of CPU alone keeps no VM down, and a VM counts as protected
          only if there is memory for QEMU's overhead.
      minor_changes:
        - The manual covers a network for Ceph, a failed disk, Windows 11, a fire,
          a stolen controller and a colleague who leaves.
        - init - offers unused NICs for Ceph, explains its choice of disks, and keeps
          the hosts' time servers. If ansible-core 2.22 prints ``$REDACTED$`` for
          names, move mappings such as ``one_users`` from an earlier vault to ``cloud.yml``.
        - kvm_node - nodes reserve memory for QEMU and backups, and ``kvm_node_cpu_ratio``
          overcommits CPUs. A live migration ends, by a longer pause or an abort.
          VMs get an I/O thread at their next start, and new Intel clusters a better
          CPU model.
        - passwords - ``-e passwords_all=true`` also replaces the hosts' and Ceph's
          keys, the backups' password, the CA and the vault password.
        - preflight - checks KVM, ports, accounts, sshd, sudo, mounts, conflicting
          packages and other firewalls, and gives the fix for each.
        - runtime - a host's programs run from one versioned tree, and health reports
          one that hangs or differs in version. The first ``site`` restarts each of
          them, and each oned, once.
        - vm_failover - health names a faulty link or a slow Ceph disk. In the mode
          ``act``, the hosts route around it or take it out of service, unless you
          set ``vm_failover_gray_failures`` to false.
      release_summary: 'Released on 2027-01-04. Fixes vulnerabilities that any OpenNebula
        user could exploit: update soon. Read the next two sections, then run ``nebula.ha.site``
        without tags and with all hosts up. oned restarts on one front-end at a time,
        while the VMs run.'
      security_fixes:
        - The API gate - a new cloud of 7.4 enforces ``one_allow_list``. In an existing one,
          ``nebula-ha unlisted`` shows what the list would refuse.
        - Any user could use others' images, networks, security groups and backup datastores,
          exceed the quota of VMs, change a network's VLAN, add arguments to a migration,
          and act on others' VMs through OneFlow. These are refused whatever ``one_allow_list``
          says.
        - Any user could read oneadmin's files, other users' disks and the datastores'
          secrets, through an image, a guest's disk, an RDP console or the API. Images
          are now imported in sandboxes, and guacd is confined. ``SECURITY.md`` lists
          **the secrets to replace**.
        - One oversized object could stop all writes, and a slow or busy client all
          requests. Objects have a limit, and users a share.
        - fireedge - only its uploader can make an image of a file, wrong second factors
          are slowed, and no console connects to a host.
    fragments:
      - 0.9.0.yml
    release_date: '2027-01-04'
  0.10.0:
    changes:
      breaking_changes:
        - A checkout needs Python 3.15, and ``make run-tools`` replaces its ``.venv``
          with ansible-core 2.22. An installed collection still runs with 2.19.
          If you see ``$REDACTED$`` for ordinary text, move all but the secrets out of your vault.
        - API gate - refuses a ``NIC/IP6_GLOBAL``, ``DISK/POOL_NAME`` or similar attribute
          that a tenant has set, instead of removing it silently.
        - ceph_cluster - ``site`` refuses a ``one_ceph_repository`` with a newer release
          than the cluster's. Use ``upgrade`` for that.
        - health - in the JSON, mitigations have moved from a problem's ``sentence``
          to its ``measures``, and ``ceph_full`` names no host.
        - patches - no running VM migrates to a node with an older QEMU series, unless
          you turn the workaround ``migration_direction`` off.
      bugfixes:
        - After a crash or an update of MariaDB, oned stayed down. It now waits for
          MariaDB, and the cloud's services restart after any exit. Such a crash on a follower
          also deposed the leader, and could lose writes (workaround ``lost_database``).
        - An update of systemd on Debian 13 left the bridges with a wrong MTU and
          MAC address. ``site`` corrects their files, and restarts no interface.
        - Congestion, or 1% of packet loss, took a healthy host out of service. That
          now needs errors on the host's own NICs, or a cut path whose detour fails
          too. For other bad links, health suggests ``maintain_bad_link``.
        - api_gate - admits VMs from a copy of a template, as Cluster API, fog and
          Foreman create them, OneFlow's routers with prices, updates of a reservation
          with a VLAN, and more tags and characters.
        - backup - ``site`` prints the SSH key for a new SFTP repository even while
          its server does not respond.
        - ceph_cluster - if Ceph's manager leaked memory, the kernel killed VMs. The
          manager is now killed first, at the latest at ``ceph_cluster_manager_memory_limit_mb``.
          It also restarts if a module fails, and a restarting OSD no longer delays
          the mount of CephFS.
        - datastore - after its host had been frozen or briefly fenced, CephFS could stay
          unusable instead of being mounted again. Where it already is, run ``systemctl
          restart nebula-cephfs``.
        - datastore_guard - when space ran out, a small image could fail together
          with the largest.
        - filters - ``plugins.filter.NAME`` has its class ``FilterModule`` again,
          which 0.9.0 had removed.
        - health - a lasting fault of a link or disk suppressed the alerts about later
          problems, and a saturated uplink could count as faulty.
        - health - an OSD that waited for a CPU could count as a slow disk, and be
          stopped.
        - health_agent - a leader that froze while another front-end was down could
          skip a record when it resumed.
        - kvm_node - a restart of ifupdown disconnected the VMs. A VM with ``OVMF_CODE.fd``
          lost its UEFI variables on a node with Debian 13.
        - maintain, restore - wait five minutes for oned to start, like ``site``,
          instead of two.
        - passwords - a dead Ceph disk stopped ``passwords_all`` halfway, with HA
          paused for a week. Stopping a monitor meanwhile hung the VMs with the old
          key, so the playbooks and mitigations no longer do.
        - site - after ``recover``, could refuse to rejoin the old hosts because of
          changes that only monitoring had made.
        - site - reports packages that lack ``onecfg upgrade``, instead of counting
          the configuration as migrated.
        - vm_failover - completes deployments, terminations, poweroffs and migrations
          that a fault has interrupted. A VM that was killed during its migration
          restarts, and terminating a VM whose node is down deletes its Ceph volumes.
        - vm_failover - on a saturated leader, the release of a fenced node could
          take minutes.
        - vm_failover - with a full Ceph pool, VMs counted as protected and used up
          their restart attempts. They now wait for space.
      major_changes:
        - 'upgrade - takes a cloud to the next series of OpenNebula while its VMs
          run. It rehearses the migration, and returns to the old release if anything
          fails before the API opens. OpenNebula''s own migrators are untested here:
          read ``docs/series.md`` first.'
        - upgrade - with ``-e upgrade_ceph=true``, takes the cloud's own Ceph to the
          release in ``one_ceph_repository``.
        - upgrade - with ``-e upgrade_debian=13``, upgrades the hosts from Debian
          12 in place, one at a time. There is no way back, and only a part has been
          tested (``docs/tested.md``).
      minor_changes:
        - The manual covers a fourth host, a new virtual IP, the platform's CPU and
          undoing an update, and lists what tenants may send by attribute.
        - ceph_cluster - keys of the type ``aes256k`` (CVE-2025-30156) are accepted
          and kept. ``docs/ceph.md`` says how to get them.
        - drill - the steps ``tenant`` and ``restore`` alone need no confirmation,
          and ``drill.html`` lists the checks of ``tenant``.
        - health - begins with the hosts that have cost the quorum, and advises no
          restart of what only waits for them. It also names a NIC with errors, a
          slow SSD, a disconnected VM, a stalled operation, and an unfinished upgrade
          or key rotation.
        - maintain - ``-e maintain_bad_link=true`` takes a host whose link loses packets
          out of service, and ``-e maintain_done=true`` returns it.
        - nebula-ha - in a healthy cloud, ``status`` repeats only the outdated checks.
          ``unlisted`` also names templates that tenants cannot use.
        - preflight - warns if a VM can lease an address in ``one_server_accounts``,
          ``one_trusted_sources`` or ``one_prometheus_servers``.
        - runtime - an idle cloud starts fewer processes. ``leader_services_interval_s``
          is now 60, and ``leader_services_timeout_s`` 120.
        - site - checks more of a new OpenNebula release before it changes a host.
          ``one_untested_series`` accepts a series after 7.4 that passes.
        - vm_failover - a node that is down or shutting down gets no new VMs, through
          ``RESERVED_CPU=100%``. A VM in a failure state gets five attempts. A slow
          disk's OSD stays stopped after the third time, if its host has room for
          the data.
      release_summary: 'Released on 2027-01-08. Fixes three faults that need no broken
        hardware: oned stayed down after a crash of MariaDB, an update of systemd
        gave the bridges a wrong MTU, and congestion took a healthy host out of service.
        The new playbook ``upgrade`` upgrades OpenNebula, Debian and Ceph. Read the
        next two sections, then run ``nebula.ha.site`` without tags and with all hosts
        up. oned restarts on one front-end at a time, and Ceph''s managers once, while
        the VMs run.'
      security_fixes:
        - API gate - refuses further ways to have another user's encrypted value decrypted,
          a malformed search that oned does not check, and a password with a line break, with which
          a group's administrator could forge requests to the authentication driver.
        - patches - a security workaround could lose its effect unnoticed, if drivers
          were missing or FireEdge had changed. The affected operations now fail,
          or health reports ``guard_ineffective``.
        - vm_filter - a restart or reload of nftables removed the security groups
          of running VMs. With ``one_vm_isolation``, they now return at once.
    fragments:
      - 0.10.0.yml
    release_date: '2027-01-08'
