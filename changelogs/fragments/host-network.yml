---
minor_changes:
  - host_network - new role and module. ``one_bridge`` moves each node's address to a bridge for VMs, and ``one_interfaces`` declares bonds,
    VLANs, bridges, MTUs and addresses. A host rolls a change back by itself unless the controller confirms it.
  - vm_failover - ``nebula-vm-failover pause --for SECONDS`` pauses HA for a limited time, and ``resume --timed`` ends only such a pause.
  - preflight - report a host that lacks its storage or migration address, and cover those subnets in the advice for other firewalls.
