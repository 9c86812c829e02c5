---
minor_changes:
  - health - report and alert on degraded md arrays and bonds, failing disks, a clock without a source, and crashes of Ceph's daemons.
    Physical servers get ``smartmontools``.
