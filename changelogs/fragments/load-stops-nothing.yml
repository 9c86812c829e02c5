---
minor_changes:
  - >-
    health - ``link_faulty`` names a port with CRC errors or carrier losses, also in a bond. Each measure has its own line, and is in the
    problem's new key ``measures`` instead of its ``sentence``.
  - vm_failover - a slow disk that is stopped for the third time stays stopped and is rebuilt, if its host's other disks have room.
bugfixes:
  - health - a slow SSD was not named under load. It is then only reported.
  - >-
    vm_failover - congestion, or 1% of loss, took a healthy host out of service. That now needs errors on the host's own ports, or a path
    that passes nothing even by a detour. For other bad links, health names the command. A wrong MTU no longer migrates VMs.
  - vm_failover - migrations that filled a faulty link made its host's services start and stop in turn.
  - vm_failover - a host that had just booted could get a detour.
  - health - a full uplink was taken for a faulty link on Open vSwitch and on routed networks.
