---
# Faults from a seed hit the cloud that `init` proposes, with monitoring and backups, while tenants work.
ansible:
  env:
    NEBULA_INVENTORY: molecule/first-install/inventory
