---
minor_changes:
  - >-
    The manual has whole procedures for a network of Ceph's own, a failed disk, Windows 11, new servers after a fire, a stolen
    controller and a colleague who leaves. It states that Debian 12 cannot be upgraded in place.
bugfixes:
  - The steps after a break-in replace ``one_ceph_secret`` before the restore. Afterwards, preflight refuses a new one.
