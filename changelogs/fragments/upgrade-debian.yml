---
major_changes:
  - The playbook ``upgrade`` with ``-e upgrade_debian=13`` upgrades the hosts from Debian 12 in place, one at a time, while the VMs run.
    The next run finishes an interrupted one, and health reports it as ``upgrade_unfinished``.
