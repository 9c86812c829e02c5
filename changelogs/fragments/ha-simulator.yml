---
bugfixes:
  - vm_failover - A VM that had crashed before its node died now starts on another node. The dead node's stale lock in Ceph kept it off.
  - vm_failover - The wrong record of a running VM is also corrected if it names a node that has just died.
  - vm_failover - A VM that OpenNebula finds off just as its fenced node returns is restarted, and no longer moved as a stopped VM.
  - vm_failover - A guest that shuts down after a snapshot or backup, just before its node dies, is no longer restarted.
  - vm_failover - A full ``/run`` no longer ends the HA manager when it writes its messages.
  - vm_failover - A node that dies after its agent has given up a revoked watchdog lease is reported for manual fencing.
  - vm_failover - A VM whose migration was recorded but never began can fail over. OpenNebula rejected each move.
  - vm_failover - A terminated VM that still runs on another node is also destroyed while its recorded node is down.
