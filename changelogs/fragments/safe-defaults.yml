---
minor_changes:
  - init - turns monitoring on if the hosts have the memory and disk space. Without it, ``/status/`` says how to get it.
  - test_alert - ends by saying which alerts arrived. The heartbeat is no longer mistaken for a test alert.
  - backup, backup_copy - errors say what to do about a refused connection, a timeout, an unknown name or a changed host key.
  - import_vm - reports lost keys for Secure Boot, which ``import_vm_firmware=uefi-no-secure-boot`` turns off.
breaking_changes:
  - >-
    preflight - refuses a ``one_certificate`` that clients reject, such as one for clients only or with an expired
    issuer. It warns of one that only some clients reject, such as one without subject alternative names.
bugfixes:
  - Commands in the checkout no longer begin with a warning about DSA. Run ``make run-tools`` again.
  - >-
    patches - a live migration deleted the VM's files if its node was registered twice, or if a system datastore on shared
    storage had the driver ``ceph``, ``local`` or ``ssh``. It now fails before it begins (``same_directory``).
  - >-
    datastore guard - if the space of an aborted image took over 10 seconds to return, as on CephFS, a second image was
    aborted too. The others now wait for up to five minutes, unless the file system is about to fill.
  - >-
    vm_failover - after an interrupted resize, a disk could be smaller than OpenNebula recorded. The HA manager now repeats
    the resize, which adds 1 MiB.
  - >-
    vm_failover - a stale VM on a blocklisted node could overwrite the TPM state and UEFI variables of the VM that had failed
    over, if the system datastore was on storage other than Ceph.
  - leader_services - on Debian 13, a follower restarted OneFlow, OneGate or the hook manager after a crash.
  - >-
    restart_policy - on Debian 13, the pause before a service's restart grew with each crash since the boot, up to 30 seconds.
    It now starts anew every hour.
