---
ansible_user: admin
ansible_ssh_private_key_file: ~/.ssh/id_ed25519

one_subnet: 192.168.20.0/24

# The study's NFS server runs on the cache host. Set it up first: the collection configures only clients.
one_datastore_source: 192.168.20.213:/mnt/opennebula
one_datastore_fstype: nfs

# Restart VMs after a crash or a power loss, and those of a failed node once it is fenced (docs/vm-ha.md).
vm_failover_mode: act

# A VM can send only with the addresses that it has leased (docs/isolation.md).
one_vm_isolation: true
