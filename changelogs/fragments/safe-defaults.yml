---
bugfixes:
  - >-
    patches - a live migration deleted the VM's files if its node was registered twice, or if a system datastore on shared
    storage had the driver ``ceph``, ``local`` or ``ssh``. It now fails before it begins (``same_directory``).
  - >-
    datastore guard - if the space of an aborted image took over 10 seconds to return, as on CephFS, a second image was
    aborted too. The others now wait for up to five minutes, unless the file system is about to fill.
