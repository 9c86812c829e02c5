---
major_changes:
  - The hosts of the group ``ceph_hosts`` get a Ceph cluster, so three hosts with a spare disk each need no other storage. Start from
    ``inventories/hyperconverged``.
minor_changes:
  - host - the option ``reserved_memory_mb`` keeps memory from VMs.
  - resources - wait until a new datastore is monitored before creating an image in it, and refuse to change the driver of a datastore that
    has images.
  - Ceph and live migration can use dedicated networks (``one_storage_subnet``, ``one_migration_subnet``).
bugfixes:
  - ceph - check mode failed on a host without OpenNebula.
