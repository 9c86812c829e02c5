---
minor_changes:
  - resources - a declared resource may be written in OpenNebula's template syntax.
  - ceph_cluster - the refusal of a disk names the volume group, array, encrypted volume or multipath device that holds it, and how to
    release it.
bugfixes:
  - backup - ``one_backup_s3_region`` is empty by default, so that restic finds the bucket's region.
  - backup - a bucket in the host name of a known S3 provider is moved to the path. ``s3://BUCKET/PREFIX`` and ``sftp:USER@HOST:PORT`` are
    refused.
  - backup - ``one_backup_schedule`` reads ``2,22:30`` as 02:30 and 22:30. An unquoted time that YAML turns into an ambiguous number,
    such as ``0300`` or ``22:30``, is refused; put it in quotes.
  - backup - an unreachable server is tried once, for 10 seconds, and reported once.
  - Keys, commands and values to copy from a message are no longer followed by a period.
