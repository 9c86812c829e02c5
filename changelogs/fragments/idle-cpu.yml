---
minor_changes:
  - Monitoring examines OpenNebula's patched files only after one has changed, and the node agent's check
    of Ceph opens one session fewer.
bugfixes:
  - The node agent counts silent Ceph monitors as an outage even if ``client_mount_timeout`` is below 20 s.
