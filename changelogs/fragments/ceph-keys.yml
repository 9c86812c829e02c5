---
minor_changes:
  - Health reports an unfinished ``passwords_all`` with its deadline, as ``ceph_rotation_running`` or ``ceph_rotation_unfinished``.
  - Ceph keys of the type ``aes256k`` (CVE-2025-30156) are accepted as ``one_ceph_key``, and never set back to ``aes``. Health and
    docs/ceph.md say how to get them.
bugfixes:
  - A dead Ceph disk stopped ``passwords_all`` halfway, with HA paused for a week.
  - During ``passwords_all``, a mitigation, ``drill``, or ``maintain`` and ``remove`` with another copy of the vault could stop a monitor,
    which hung the VMs that had the old key.
