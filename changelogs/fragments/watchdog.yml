---
minor_changes:
  - vm_failover - with ``vm_failover_watchdog``, a watchdog fences nodes that have no working BMC.
