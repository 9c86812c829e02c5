---
minor_changes:
  - Health reports a scheduler that has stopped placing VMs, and a web session that another web host refuses.
  - A node's connection tracking table grows with its memory, or to ``kvm_node_tracked_connections``. Health warns before it is full.
