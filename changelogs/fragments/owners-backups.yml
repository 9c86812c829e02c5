---
minor_changes:
  - backup - owners back up their VMs, up to ``one_backup_user_limit``, and restore them in place, also from scheduled backups.
  - backup - ``one_backup_keep_weeks`` and ``one_backup_keep_months`` keep weekly and monthly backups.
security_fixes:
  - backup - tenants can no longer delete scheduled backups, or take other users' VMs out of the schedule with a backup job.
  - resources - tenants can no longer create backup jobs, to which OpenNebula lets them add any user's VM.
bugfixes:
  - backup - ``onevm restore`` restores Ceph disks, and replaces all disks or none.
  - backup - a scheduled run keeps a VM's backup configuration, and expires no backup that a user or another job has made.
  - backup - UEFI variables no longer break the merging of increments in an rsync datastore.
