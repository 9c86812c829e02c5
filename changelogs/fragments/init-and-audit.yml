---
breaking_changes:
  - >-
    ``one_server_accounts`` - an address with a prefix length, such as ``192.0.2.201/24``, is refused, because it let the whole subnet
    act as an administrator. Write the address alone. Networks stay valid, and preflight warns if VMs get addresses in them.
minor_changes:
  - >-
    init - states the usable size of the Ceph pool and why a disk is left out, takes named partitions, and offers unused NICs for Ceph,
    which ``-e one_storage_subnet=CIDR`` then configures.
  - >-
    init - writes only secrets to the vault. If ansible-core 2.22 prints ``$REDACTED$`` for names with an earlier inventory, move
    mappings such as ``one_users`` from the vault to ``cloud.yml``, and refer to their passwords.
bugfixes:
  - >-
    init - judges disks as preflight does, and names the command that releases one from an old volume group. Preflight refuses read-only
    and zoned disks.
  - >-
    init - keeps the hosts' own time servers, and refuses to write the vault to a Windows drive. Preflight warns before chrony drops
    such servers.
  - >-
    ``one_timezone`` - a former name such as ``US/Eastern``, which Debian 13 lacks, selects the zone by its current name.
  - >-
    site - an SSH key that is yet to be installed on the backup server is reported as a step, and not as a fault.
  - >-
    ``nebula-ha audit`` - an entry names the server account of a portal, and ``--user`` finds it. ``--since`` reads ``20261231`` as a
    date and ``6M`` as months, refuses ambiguous numbers such as ``2026``, and states the period.
