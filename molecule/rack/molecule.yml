---
# The README's commands on three hosts with their own kernel and a NAS with kernel NFS. LAB_DEBIAN=13 selects Debian 13.
# LAB_RACK_MONITORING=1 adds alerts and backups at the end.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify install
    - verify
    - destroy
ansible:
  env:
    NEBULA_INVENTORY: molecule/rack/inventory
