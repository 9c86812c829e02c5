---
bugfixes:
  - common - at boot, oned waits up to 20 seconds for chrony to set the clock. A backward step could leave the zone without a leader.
  - vm_failover - a backward clock step no longer delays a VM's restart, or stops the copying of a running VM's TPM state
    and UEFI variables.
