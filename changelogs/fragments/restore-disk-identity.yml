---
bugfixes:
  - restore - a restore in place no longer overwrites a disk that was attached after the backup and got the ID of a detached one.
    This also holds for backups of earlier releases.
