---
minor_changes:
  - >-
    ``passwords -e passwords_all=true`` replaces the hosts' own keys, the keys of the cloud's own Ceph, the backups' password, the CA
    and the vault password too, while VMs run.
