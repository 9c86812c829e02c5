---
bugfixes:
  - >-
    Health queries Ceph through librados. On a busy host, the slower ``ceph`` command could time out, and ``site`` then failed with
    "cannot access Ceph".
