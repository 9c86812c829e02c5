---
minor_changes:
  - site - a run without changes is faster, because the roles use fewer tasks and module calls. As a result, ``--tags install`` and
    ``--tags service`` also write the configuration of backups, Alertmanager and VM failover, and the Ceph client's keyring.
