---
minor_changes:
  - vm_failover - all virtual machines of a dead node start at once, and OpenNebula gives that node up sooner.
  - vm_failover - starts the virtual machines that a node lost when it restarted without being fenced.
bugfixes:
  - vm_failover - a locked virtual machine starts elsewhere and keeps its lock. It kept all others from starting.
  - vm_failover - a virtual machine that OpenNebula refuses to move, or a node that comes back broken, holds up no other.
  - vm_failover - two nodes that fall silent or come back within seconds of each other count as a fault of the network. They were fenced.
  - vm_failover - nothing is started on a node that is silent or shut out of Ceph, and a node that a person disabled stays so.
  - maintain - names locked virtual machines among those that cannot move, before it touches the node.
  - maintain - the next run finishes an update that was interrupted after its packages were installed. The node stayed disabled.
