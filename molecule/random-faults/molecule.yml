---
# Faults from a seed hit the cloud that `init` proposes, with monitoring and backups, while tenants work. Then links and disks half work,
# which alone runs on the test double too. LAB_STORAGE_NETWORK=1 gives Ceph a network of its own.
ansible:
  env:
    NEBULA_INVENTORY: molecule/first-install/inventory
