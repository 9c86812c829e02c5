---
breaking_changes:
  - >-
    ``one_datastore_options`` - preflight refuses ``nolock``, ``local_lock=posix``, ``local_lock=all``, ``nobrl`` and ``localflocks``,
    with which two nodes could write to one disk. Remove them, and reboot each host with ``maintain``.
