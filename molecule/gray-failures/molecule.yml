---
# Links and disks half work, in the cloud that `init` proposes. LAB_STORAGE_NETWORK=1 gives Ceph a network of its own.
ansible:
  env:
    NEBULA_INVENTORY: molecule/first-install/inventory
