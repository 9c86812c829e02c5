---
minor_changes:
  - >-
    backup - VMs share a repository only up to 1 TiB and 32 VMs, so the time and memory that restic needs for one VM no longer grow with
    the cloud. VMs leave an existing repository of more than twice that size over 64 days. Each is then uploaded once more, and is stored
    twice until its earlier backups expire.
  - backup - Restores and imports write up to ten objects to Ceph at a time, instead of one, and with fewer requests.
bugfixes:
  - >-
    backup - A stopped VM, or one with increments, had no backup if a disk held more than 1 TiB of data. The cloud's CephFS now accepts
    files of 64 TiB, unless you have set its ``max_file_size``.
  - backup - Two backups whose snapshot IDs began with the same eight digits neither restored nor expired.
