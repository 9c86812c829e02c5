---
bugfixes:
  - >-
    vm_failover - a BMC that does not respond delays fencing by Ceph or a watchdog by 3 s instead of up to two minutes, and no slow BMC,
    SSH or Ceph call blocks the HA manager's other work.
  - vm_failover - a fence agent is killed with its child processes when it times out, and a power-off is cancelled when the leader changes.
minor_changes:
  - vm_failover - the stale VMs of a returned node are destroyed together, and the VMs of a fenced node are ordered to start together.
