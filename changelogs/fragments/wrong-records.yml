---
minor_changes:
  - >-
    vm_failover - in ``act`` mode, the HA manager corrects the record of a running VM that OpenNebula lists as off or on
    another node, without stopping the guest. It also corrects the used capacity of hosts.
    ``nebula-ha vm-failover correct ID`` does the same in ``report`` mode and during a pause.
  - >-
    health - ``vm_record_wrong`` names such a VM. ``vm_runs_twice`` is an outage, which
    ``nebula-ha vm-failover correct ID --keep NODE`` ends.
bugfixes:
  - vm_failover - the HA manager no longer repeats the start of a VM that runs on another node.
