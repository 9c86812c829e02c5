---
minor_changes:
  - The programs on a host run from one versioned tree, ``/usr/local/lib/nebula-ha/runtime``, instead of private copies. Commands, paths and
    units are unchanged. A service restarts only if code that it imports has changed, and on one host at a time. Old code stays while a
    process uses it. The first run restarts each of the collection's services, and each oned, once.
