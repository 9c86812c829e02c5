---
major_changes:
  - "``one_backup_repository`` enables scheduled backups of the VMs and the control plane with restic. The playbooks ``nebula.ha.backup``
    and ``nebula.ha.restore`` make one now, and restore a VM, the control plane or the whole cloud. See ``docs/backup.md``."
  - The playbook ``nebula.ha.drill`` injects faults into a healthy cloud and reports the outages. See ``docs/drill.md``.
bugfixes:
  - The cloud's CephFS returned old data after a write with direct I/O. Reboot each host with ``maintain`` to apply the new mount option.
  - A VM whose node failed during a backup did not fail over.
  - One VM with a colon in the name of an attribute kept the HA manager and the modules from reading any VM.
