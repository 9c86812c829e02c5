---
minor_changes:
  - >-
    uninstall - the new playbook ``nebula.ha.uninstall`` removes the cloud from its hosts. It refuses while VMs exist, and erases only
    the data that ``uninstall_erase`` names.
