---
# Not in cloud.yml, which the scenarios share.
# Restart VMs after a crash or a power loss, and those of a failed node once it is fenced (docs/vm-ha.md).
vm_failover_mode: act
