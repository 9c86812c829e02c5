---
major_changes:
  - >-
    init - the new playbook ``nebula.ha.init`` reads the hosts of ``-i ADDRESS,ADDRESS,ADDRESS``, proposes a layout, Ceph's disks, a
    virtual IP and the VMs' addresses, and writes the inventory with its vault.
bugfixes:
  - secrets - a vault with a value that is marked ``!unsafe`` can be read.
