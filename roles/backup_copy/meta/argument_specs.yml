---
argument_specs:
  main:
    short_description: Pull a protected copy of the backups
    description:
      - Runs on a host outside the cloud. It reads one_backup_repository and its credentials from the inventory.
    options:
      backup_copy_directory:
        description: The copy's own directory, on a file system with hard links.
        type: str
        default: /var/backups/nebula-copy
      backup_copy_keep_days:
        description: Days whose generations are all kept. Days without a generation do not count.
        type: int
        default: 30
      backup_copy_keep_months:
        description: Months whose first generation is also kept, including the current one.
        type: int
        default: 3
      backup_copy_bandwidth_mbit:
        description: Mbit/s that a pull may download. 0 is no limit.
        type: int
        default: 0
