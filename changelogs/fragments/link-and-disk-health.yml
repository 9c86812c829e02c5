---
minor_changes:
  - >-
    Health measures loss, delay and the largest packet between the hosts on each network, and the latency of each Ceph disk. Status and the
    alert begin with the faulty link (``link_faulty``) or disk (``disk_slow``), and list its effects without their remedies.
  - Ceph's own warnings in the health report name their OSD, daemon or host.
