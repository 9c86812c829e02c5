---
minor_changes:
  - The programs on a host run from one versioned tree, ``/usr/local/lib/nebula-ha/runtime``, instead of private copies. Commands, paths and
    units are unchanged. A service restarts only if code that it imports has changed, and on one host at a time. Old code stays while a
    process uses it. The first run restarts each of the collection's services, and each oned, once.
  - Every resident program has a heartbeat, and health reports ``program_hung`` if it is overdue. All but the supervisor of ceph-fuse
    also have a systemd watchdog. The supervisor gets its heartbeat when the host next reboots.
  - Health reports ``program_down`` if the VM guard, the VM filter's updater or the forwarder of VM logs is stopped.
  - Health and ``nebula-ha status`` report ``versions_differ`` if hosts or services run different versions of the collection.
