---
minor_changes:
  - >-
    health - ``link_faulty`` names a NIC with CRC errors or carrier losses, also in a bond. Each mitigation has its own line in the report.
    In the JSON, it has moved from the problem's ``sentence`` to the new key ``measures``.
  - vm_failover - after its third stop, a slow disk's OSD stays stopped and Ceph rebuilds its data, if its host has disks with room.
bugfixes:
  - health - a slow SSD was not named under load. It is now reported, but its OSD keeps running.
  - >-
    vm_failover - congestion, or 1% of packet loss, took a healthy host out of service. That now needs errors on the host's own NICs, or a
    cut path whose detour fails too. For other bad links, health suggests ``maintain_bad_link``. A wrong MTU no longer migrates VMs.
  - vm_failover - migrations that filled a faulty link made its host's services start and stop in turn.
  - vm_failover - traffic to a host that had just booted could be rerouted needlessly.
  - health - a saturated uplink was taken for a faulty link on Open vSwitch and on routed networks.
