---
minor_changes:
  - import_vm - the new playbook ``nebula.ha.import_vm`` makes a VM from an OVA, a disk file or a Proxmox VE guest.
