---
minor_changes:
  - With an empty ``one_version``, a new cloud gets the newest tested release of OpenNebula. Preflight names a newer or an untested one.
  - "``site`` tries the patches on a new release before it changes any host, also with ``--check``. It rolls back a front-end that does
    not become healthy, and copies the new drivers to the nodes."
  - "``one_workarounds_off`` accepts ``backup_labels``, ``changed_blocks``, ``disk_switch``, ``owner_backup``, ``restic_proxy``,
    ``snapshot_pause`` and ``volatile_disks``."
bugfixes:
  - A patch counts as applied only if the code that it overrides exists. Tightened file modes no longer make it count as missing.
