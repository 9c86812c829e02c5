---
bugfixes:
  - ceph_cluster - disable ``ceph-crash``, which has no key and retried its reports forever. They remain in ``/var/lib/ceph/crash``.
