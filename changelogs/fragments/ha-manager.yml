---
major_changes:
  - vm_failover - the mode ``act`` now keeps every protected VM running unless somebody stopped it. It restarts VMs after a QEMU crash,
    a node reboot or a site-wide power failure, in the order of ``NEBULA_HA_PRIORITY``. It fences nodes that hang, or that lose their
    root disk or storage, moves the stopped VMs of a fenced node, and restores broken VM group rules by live migration. The update
    starts no VM that was off.
  - vm_failover - ``vm_failover_watchdog`` fences nodes without a BMC. It is off by default.
minor_changes:
  - vm_failover - nodes run the new service ``nebula-vm-agent`` on TCP port 2641, also in the mode ``report``. Open that port to the
    front-ends in any other firewall.
  - vm_failover - the manager creates the OpenNebula user ``nebula-ha-manager`` when it first restarts a VM, and keeps notes in the
    VM attribute ``NEBULA_HA_DESIRED``.
  - vm_failover - a VM keeps its UEFI variables and the state of its virtual TPM through a crash or failover.
bugfixes:
  - vm_failover - do not fence a node that only filters pings.
  - vm_failover - do not restart a VM that a user tried to stop while its node was dead.
  - vm_failover - do not power-cycle a booting node while no other node can take its VMs.
  - vm_failover - keep working after oneadmin's password was changed.
