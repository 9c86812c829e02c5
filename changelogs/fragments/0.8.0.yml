---
release_summary: >-
  Fixes vulnerabilities that any OpenNebula user could exploit, and faults of backups: update soon. Read the next two sections, then run
  ``nebula.ha.site`` without tags, and ``nebula.ha.backup``. oned restarts on one front-end at a time, while the VMs run.
security_fixes:
  - >-
    Any user could act as an administrator, forge the attributes of their VMs and images, add others' VMs to a backup job, and remove a
    NIC's bandwidth limits. Requests now pass an API gate, which also slows password guessing. ``SECURITY.md`` says **what to check**.
  - >-
    The secrets that OpenNebula generates are weak. ``site`` replaces serveradmin's password once, which ends all web sessions: update your
    own copies of it. If untrusted users have accounts, also run ``nebula.ha.passwords``.
  - FireEdge's cookies revealed a server token, and a console could connect to another VM.
  - A login in ``one_source`` reached the hosts' journals, as did credentials in other URLs and further settings with ansible-core 2.22.
breaking_changes:
  - >-
    Earlier backups - a running VM's disks were saved at different instants, so **data that spans disks may be inconsistent**. A guest with
    several Ceph disks or ``FS_FREEZE`` now pauses briefly, and a failed freeze is reported in its log.
  - >-
    Earlier backups - **a VM's last writes before it was undeployed, stopped or suspended were not saved**, though health counted it as
    backed up. The next round uploads all such VMs, so leave room in the repository.
  - >-
    Earlier restores - a restore in place could **overwrite a newer disk** that had the ID of a detached one. A directory from NTFS silently
    lacked its ACLs and some files, and one on NFS came back empty. These now fail with the cause; the NTFS archive is still written.
  - Backups - existing ones stay restorable, but earlier releases cannot restore new backups of VMs.
  - >-
    API - before ``site``, list the address of any portal that uses a server account in ``one_server_accounts``. ``system.multicall`` and
    requests of over 4 MiB are refused. Sunstone 6.10 cannot select other zones.
  - Firewalls - in any of your own, open TCP ports 2651 and 2652 of the front-ends to the cloud's hosts.
  - >-
    DHCP - a NIC's own ``GATEWAY`` and ``DNS`` take precedence. If you have changed them in a network, older NICs get the former values at
    their next start or migration, and **may lose their router**. Health lists those VMs: detach each NIC, and attach it with ``--ip``.
  - Playbooks refuse an argument of ``-e`` that Ansible has cut at a space or altered at a backslash, and show the JSON form.
minor_changes:
  - >-
    site - a new cloud gets the newest tested OpenNebula. An update is checked before any host changes, rolls back a front-end that does not
    become healthy, and copies the new drivers to the nodes.
  - site, health - need less CPU time. Add ``internal_poll_interval = 0.02`` to your ``ansible.cfg`` (``docs/install.md``).
  - drill - the step ``tenant`` checks DHCP, a security group, a console, a snapshot, a backup and the main guards, without an outage.
  - fireedge - requests are faster, open pages show new states, and sessions are shared on releases after 7.4.0.
  - health - report hung processes, a stalled scheduler, unshared web sessions and a nearly full connection tracking table.
  - nebula-ha - ``audit`` lists changes, refusals and failed logins. ``status`` uses recent results unless you give ``--fresh``.
  - networks - preflight and health compare VM networks with the hosts and with each other. DHCP serves ``ROUTES`` and follows ``METRIC``.
  - vm_failover - VMs start faster, and those with the highest ``NEBULA_HA_PRIORITY`` get a head start.
bugfixes:
  - backup - an owner's first backup or a grown disk no longer uploads the whole VM again. Pruning runs daily, without a limit of 32 GiB.
  - backup - an owner's backup without the volatile disks no longer counts in health. A restore in place survives a dropped connection.
  - fireedge - VNC consoles work on dedicated web hosts.
  - frontend - a leader whose database hangs or is read-only hands over, and an oned that starts slowly no longer deposes the leader.
  - frontend - after a power cut, a former leader that started slowly could skip a committed write (``record_skipped``).
  - gateway - take no address of a host or router, and report failures in ``UPLINK_STATUS``.
  - health - report nodes that are missing, disabled or not monitored, and any probe that crashes. A node registered twice fails ``site``.
  - patches - a patch counts as applied only if the code that it overrides exists, and each has a switch in ``one_workarounds_off``.
  - patches - hundreds of pending VMs do not stop the scheduler, guests can scale services, and oned survives a NUMA node without cores.
  - site - a new cloud's first VM does not stay pending. With ansible-core 2.22, ``oneadmin`` is not shown as ``$REDACTED$``.
  - vm_failover - an HA manager that hangs is restarted, and no VM counts as protected meanwhile.
