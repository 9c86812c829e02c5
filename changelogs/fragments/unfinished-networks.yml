---
security_fixes:
  - vm_failover - after a leader change during a live migration or a start, a VM ran without its security groups and VLAN tags. The
    HA manager now runs the network drivers that OpenNebula skipped, and health names the VM until that has succeeded. VMs that already
    lack their iptables rules are repaired in the mode ``act``, and reported in the mode ``report``. For a VM that may be affected in an
    Open vSwitch network, or in a ``bridge`` network with VLAN trunks, run ``sudo -u oneadmin nebula-vm-failover finish-network ID``.
bugfixes:
  - vm_failover - if a VM cannot fail over because the storage is stalled on the other nodes, the log and health say so (cause
    ``storage``) instead of reporting a lack of capacity.
