---
argument_specs:
  main:
    short_description: Back up the control plane and the VMs with restic
    description:
      - Runs on front-ends and nodes. Without one_backup_repository, it only stops the service of an earlier run.
    options:
      backup_stage:
        description: V(service) sets up scheduled backups. V(now) makes a backup, and lists all.
        type: str
        choices: [service, now]
        default: service
      backup_list:
        description: With O(backup_stage=now), only list the backups.
        type: bool
        default: false
      backup_timeout_s:
        description: Seconds to wait for the backup, which continues afterwards. 0 waits until it ends.
        type: int
        default: 0
