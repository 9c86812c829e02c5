---
minor_changes:
  - Health reports an unfinished ``passwords_all`` with its deadline, as ``ceph_rotation_running`` or ``ceph_rotation_unfinished``.
  - Ceph keys of the type ``aes256k`` (CVE-2025-30156) are accepted as ``one_ceph_key``, and never set back to ``aes``. Health and
    docs/ceph.md say how to get them.
bugfixes:
  - A dead Ceph disk stopped ``passwords_all`` halfway, with HA paused for a week.
  - During ``passwords_all``, stopping a Ceph monitor hung the VMs that still had the old key. ``drill`` and the mitigation of a bad link
    now stop none. Neither do ``maintain`` and ``remove``, even with another copy of the vault.
