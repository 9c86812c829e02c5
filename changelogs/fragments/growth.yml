---
minor_changes:
  - logs - a VM's log and its files in ``/var/lib/one/vms`` are deleted a year after their last change. Set ``logs_vm_keep_days`` to 0 to
    keep them.
  - vm_failover - nodes delete libvirt's logs and redundant UEFI variables of former VMs after 90 days.
  - health - the advice ``ca_ending`` reports that the cloud's CA, or one in your own chain, is about to expire.
  - leader_services - showback recalculates only recent months, and no longer during a failover (workaround ``showback``).
bugfixes:
  - vm_failover, backup, maintain - a VM's long history no longer slows its failover, backup or migration.
  - kvm_node - Debian 13 no longer deletes the PID file and settings of OpenNebula's monitoring client.
  - repository - every ``site`` renews the signing key of OpenNebula's repository, or warns that it cannot.
