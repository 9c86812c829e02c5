---
minor_changes:
  - No running VM migrates to a node with an older QEMU series, whoever starts the migration (workaround ``migration_direction``).
  - Failover avoids nodes that lack a VM's machine type. Health reports a VM that no other node can take with the cause ``qemu``.
bugfixes:
  - A VM with the firmware ``OVMF_CODE.fd`` or ``OVMF_CODE.secboot.fd`` could not migrate from Debian 12 to 13, and lost its UEFI
    variables when it booted there.
