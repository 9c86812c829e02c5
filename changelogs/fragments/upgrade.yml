---
major_changes:
  - The playbook ``upgrade`` takes a cloud to the next series of OpenNebula while its VMs run. It rehearses the migration first, and
    returns to the old release if anything fails before the API opens. Health reports an unfinished run as ``upgrade_unfinished``.
bugfixes:
  - The rollback of an update kept the new ``/etc/onecfg.conf`` if the old release had none.
