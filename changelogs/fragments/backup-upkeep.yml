---
minor_changes:
  - backup - a part of each repository's data is verified every day, and ``nebula-backup repair`` repairs damage.
  - >-
    backup - deleting a backup no longer prunes. The service prunes weekly, tolerates 20% of unused data, and waits for restores and
    interrupted first uploads.
  - >-
    health - ``vms_without_backup`` is a warning once a VM has had its turn. ``backup_too_slow``, ``backup_unrestorable``,
    ``backup_damaged`` and ``backup_unverified`` are new, and the report, the status page and the metrics show a run's progress.
