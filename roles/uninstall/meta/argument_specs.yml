---
argument_specs:
  main:
    short_description: Remove the cloud from all of its hosts
    description:
      - Used by nebula.ha.uninstall.
    options:
      uninstall_confirm:
        description: Whether to skip the confirmation prompt.
        type: bool
        default: false
      uninstall_erase:
        description: The data to erase. C(all), or any of C(database), C(images), C(ceph), C(backups), C(adoption) and C(other_pools).
        type: list
        elements: str
        default: []
      uninstall_discard_vms:
        description: Whether to uninstall although the cloud has VMs that do not run, or its database cannot be read.
        type: bool
        default: false
