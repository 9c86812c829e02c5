---
minor_changes:
  - host_network - a bond in ``one_interfaces`` takes ``lacp_rate`` and ``xmit_hash_policy``.
bugfixes:
  - host_network - an existing bond keeps its mode and options unless they are declared. Without ``mode``, it was rebuilt as active-backup.
  - host_network - preflight refuses and quotes a line that it cannot move with an address, and refuses an address on Open vSwitch. An alias
    that the boot does not start stays off, ``pre-up ip addr flush`` stays on the NIC, and ``sysctl`` commands follow the address. Hosts
    that are already converted do not change, so check their block in ``/etc/network/interfaces`` for a standby address or the NIC's
    old name.
