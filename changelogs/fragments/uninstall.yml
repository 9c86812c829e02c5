---
minor_changes:
  - >-
    uninstall - the new playbook ``nebula.ha.uninstall`` removes the cloud from its hosts. It refuses while VMs exist, and erases only
    the data that ``uninstall_erase`` names. An adoption's saved state and your own Ceph pools need separate consent.
  - >-
    host_network - ``one_bridge`` and ``one_interfaces`` accept a host whose address comes from DHCP, and preflight warns that the address
    must be reserved.
