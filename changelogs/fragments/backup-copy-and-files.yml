---
minor_changes:
  - backup_copy - the new playbook sets up a host that pulls a copy of the backups, which nobody in the cloud can change.
    Health reports its age, and ``backup_copy_overdue``.
  - restore - ``restore_list`` and ``restore_file`` list and fetch one file or directory of a VM's backup.
bugfixes:
  - restore - a VM with a NIC alias can be restored, and a restored VM's ``NIC0`` is no longer renamed to ``_NIC0``.
