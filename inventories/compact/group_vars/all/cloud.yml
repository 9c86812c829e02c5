---
# See inventories/example for all settings.
ansible_user: admin
ansible_ssh_private_key_file: ~/.ssh/id_ed25519

one_subnet: 192.0.2.0/24
one_virtual_ip: 192.0.2.10
one_timezone: Etc/UTC

# Uncomment one of the two settings (docs/storage.md). Either shared storage that all five hosts can mount:
# one_datastore_source: 192.0.2.60:/export/one
# or none, in which case each image is stored on one front-end and is lost with it:
# one_allow_local_images: true

# Restart VMs after a crash or a power loss, and those of a failed node once it is fenced (docs/vm-ha.md).
vm_failover_mode: act

# A VM can send only with the addresses that it has leased (docs/isolation.md).
one_vm_isolation: true
