---
release_summary: >-
  Released on 2027-01-04. Fixes vulnerabilities that any OpenNebula user could exploit: update soon. Read the next two sections, then run
  ``nebula.ha.site`` without tags and with all hosts up. oned restarts on one front-end at a time, while the VMs run.
security_fixes:
  - >-
    Any user could read oneadmin's files, other users' disks and the datastores' secrets, through an image, a guest's disk, an RDP console
    or the API. Images are now imported in sandboxes, and guacd is confined. ``SECURITY.md`` lists **the secrets to replace**.
  - >-
    A user could use others' images, networks, security groups and backup datastores, exceed the quota of VMs, change a network's VLAN, add
    arguments to a migration, and act on others' VMs through OneFlow. These are refused whatever ``one_allow_list`` says.
  - One oversized object could stop all writes, and a slow or busy client all requests. Objects have a limit, and users a share.
  - fireedge - only its uploader can make an image of a file, wrong second factors are slowed, and no console connects to a host.
  - A new cloud of 7.4 gets ``one_allow_list`` ``enforce``. In an existing one, ``nebula-ha unlisted`` shows what the list would refuse.
breaking_changes:
  - >-
    Images - users cannot download from private addresses, unless ``one_image_mirrors`` lists the server. Behind an HTTP proxy that needs
    host names, list the servers too, or set ``one_http_proxy_filters``. A user's image must be raw, ISO, qcow2, VMDK, VDI, VHD or VHDX.
  - >-
    Limits - no object may grow beyond 512 KiB.
    Outside the group oneadmin, a user may own 1,000 objects of each kind without a quota (``api_gate_objects_per_user``) and about
    1,100 security rules. One address may hold 1,000 connections (``balancer_client_connections``), so raise that for a large proxy.
    Set ``balancer_api_connections`` for the front-ends too.
  - >-
    Attributes - such a user cannot set ``OS/UUID``, a console's address, a network's MTU or bandwidth, or shell syntax that a driver
    reads, unless ``one_allow_list_extra`` admits it. Names cannot contain ``^``, and ``CONTEXT/PASSWORD`` cannot look encrypted.
  - OneFlow - a service changes only what its owner owns. If you have changed a service's owner, also ``onevnet chown`` its networks.
  - "``one_server_accounts`` - an address with a prefix length, such as ``192.0.2.201/24``, is refused. Write the address alone."
  - >-
    Backups - VMs leave a repository of more than 2 TiB or 64 VMs over 64 days. Each is uploaded again, and is stored twice until its
    earlier backups expire.
  - Python - ``plugins.filter.NAME`` keeps its functions, but has no class ``FilterModule``.
minor_changes:
  - passwords - ``-e passwords_all=true`` also replaces the hosts' and Ceph's keys, the backups' password, the CA and the vault password.
  - >-
    runtime - a host's programs run from one versioned tree, and health reports one that hangs or differs in version. The first ``site``
    restarts each of them, and each oned, once.
  - >-
    vm_failover - health names a faulty link or a slow Ceph disk. In the mode ``act``, the hosts route around it or take it out of service,
    unless you set ``vm_failover_gray_failures`` to false.
  - >-
    kvm_node - nodes reserve memory for QEMU and backups, and ``kvm_node_cpu_ratio`` overcommits CPUs. A live migration ends, by a longer
    pause or an abort. VMs get an I/O thread at their next start, and new Intel clusters a better CPU model.
  - preflight - checks KVM, ports, accounts, sshd, sudo, mounts, conflicting packages and other firewalls, and gives the fix for each.
  - >-
    init - offers unused NICs for Ceph, explains its choice of disks, and keeps the hosts' time servers. If ansible-core 2.22 prints
    ``$REDACTED$`` for names, move mappings such as ``one_users`` from an earlier vault to ``cloud.yml``.
  - The manual covers a network for Ceph, a failed disk, Windows 11, a fire, a stolen controller and a colleague who leaves.
bugfixes:
  - backup - a stopped VM, or one with increments, had no backup if a disk held over 1 TiB.
  - backup - two backups whose IDs began alike neither restored nor expired.
  - frontend - a slow start of oned, or a follower with a bad link, no longer causes an election.
  - frontend - after ``recover`` or an adoption, the second front-end could elect itself as it joined, and **overwrite recent writes**.
  - recover - get an oversized log record committed.
  - vm_failover - a lack of CPU alone keeps no VM down, and a VM counts as protected only if there is memory for QEMU's overhead.
  - A host that runs out of memory kills backups first, and oned, MariaDB, HAProxy and the HA manager last.
  - ceph_cluster - an OSD that keeps exiting stays out for a growing time, and one on a busy hard disk is not marked down early.
  - maintain - ``maintain_update`` no longer skips a host whose VMs run a replaced QEMU.
  - site - an update of OpenNebula is also rolled back if it breaks the web interface. VMs migrate between cloned hosts.
  - patches - terminating a VM with Ceph disks completes if an election interrupts it.
  - nebula-ha - ``audit`` names a portal's server account, and ``--since`` refuses ambiguous dates.
