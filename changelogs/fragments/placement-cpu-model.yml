---
bugfixes:
  - vm_failover, maintain - a node that lacks a VM's CPU model or features is no target for it, and does not make it count as protected.
