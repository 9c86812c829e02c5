---
minor_changes:
  - New clouds make full backups, because OpenNebula refuses snapshots of VMs with increments. An existing cloud keeps its mode until
    ``one_backup_incremental`` is set.
  - Backups have a bandwidth limit (``one_backup_bandwidth_mbit``) and a time window (``one_backup_window``).
  - A backup run saves the control plane first, last and in between, begins with the VM whose backup is oldest, and continues after an
    interruption. It ends only when it stalls, and ``nebula.ha.backup`` shows its progress. ``backup_timeout_s`` defaults to no limit.
  - Chains of increments are renewed on different nights, and less often on a slow link.
