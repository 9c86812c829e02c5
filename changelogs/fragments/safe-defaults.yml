---
bugfixes:
  - >-
    patches - a live migration deleted the VM's files if its node was registered twice, or if a system datastore on shared
    storage had the driver ``ceph``, ``local`` or ``ssh``. It now fails before it begins (``same_directory``).
