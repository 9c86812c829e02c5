---
minor_changes:
  - vm_failover - the VMs with the highest ``NEBULA_HA_PRIORITY`` of a fenced node get a head start of up to 30 s.
  - patches - a VM's start runs fewer probes, and adds its firewall rules in batches (workaround ``rule_batches``).
bugfixes:
  - site - measures the datastores, so that a new cloud's first VM does not stay pending (workaround ``datastore_capacity``).
