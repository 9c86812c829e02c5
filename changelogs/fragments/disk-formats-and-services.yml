---
security_fixes:
  - >-
    A guest could have a host's files or other users' disks read or changed when its raw disk was resized, cloned, migrated or
    restored. The drivers now give ``qemu-img`` each disk's recorded format (workaround ``disk_formats``).
  - >-
    A OneFlow service could act on other users' VMs and networks. It now changes only what its owner owns, and creates VMs as its owner,
    also when an administrator or a policy scales it (workaround ``service_owner``).
  - >-
    An RDP console could reach the files of a web host. Consoles now offer no files, and guacd runs confined, under an account of its own.
minor_changes:
  - >-
    A change of a OneFlow service's owner or group includes the networks that the service has created. If you have changed a service's
    owner before, give her those networks with ``onevnet chown``, or they remain when the service is deleted.
