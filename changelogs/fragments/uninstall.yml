---
minor_changes:
  - >-
    uninstall - the new playbook ``nebula.ha.uninstall`` removes the cloud from its hosts. It refuses while VMs exist, and erases only
    the data that ``uninstall_erase`` names.
  - >-
    host_network - ``one_bridge`` and ``one_interfaces`` accept a host whose address comes from DHCP, and preflight warns that the address
    must be reserved.
