---
minor_changes:
  - >-
    site - with ``one_adopt``, a single front-end with SQLite is converted to MariaDB and becomes the first server of the zone. New
    front-ends get the operator's changes in ``/etc/one`` and ``/var/lib/one/remotes``.
