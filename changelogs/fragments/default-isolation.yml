---
breaking_changes:
  - >-
    A new zone has ``one_vm_isolation`` unless the inventory sets it to ``false``. **Before** you deploy one, exempt routers and
    the like (``docs/isolation.md``). A zone keeps its default, also after a restore.
  - >-
    In an existing or adopted zone without ``one_vm_isolation``, VMs can no longer use a host's IP or MAC address or the virtual IP,
    send to the hosts' VXLAN port or broadcast to that port, or stack VLAN tags. This applies to running VMs within a minute,
    also to those that health lists as ``vm_unfiltered``. They keep all other addresses, and no VM is kept from starting.
    **Before** you run ``site``, list in
    ``vm_filter_exempt_vms`` the VMs that route the hosts' traffic or are hosts of the cloud themselves. ``site`` stops and
    names any VM that has leased a host's address.
security_fixes:
  - >-
    vm_filter - without ``one_vm_isolation``, a VM on the hosts' network could pose as a host, and security groups lapsed during
    starts, migrations and restarts of nftables. If untrusted VMs had that network, replace the passwords (``nebula.ha.passwords``).
  - >-
    vm_filter - isolated VMs could reach GlusterFS servers and Ceph monitors that the inventory names by DNS. Exempt the VMs
    that mount shares of those servers.
