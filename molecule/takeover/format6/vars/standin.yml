---
# The test double has no backup jobs, and runs no hooks of network drivers.
one_backup_vms: false
one_vm_isolation: false
