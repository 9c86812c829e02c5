---
minor_changes:
  - health - the advice ``ceph_no_spare_capacity`` reports beforehand that the replicas of a failed disk would overfill another one.
  - >-
    ceph_cluster - Ceph rebuilds the replicas of an OSD that is down after 20 minutes instead of 10, which outlasts a server's reboot.
    ``ceph_cluster_rebuild_delay_s`` sets the time, and replaces a global ``mon_osd_down_out_interval`` that was set by hand.
  - maintain, remove, site - waits for Ceph's recovery and for a lagging front-end continue for as long as there is progress.
  - frontend - ``frontend_db_copy_timeout_s`` sets the time limit for copying and comparing a database.
