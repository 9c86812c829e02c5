---
security_fixes:
  - >-
    restore - a restore of the control plane revived old passwords, login tokens, second factors, memberships, group
    administrators, and disabled or deleted accounts. Users now keep their current credentials and attributes, and **a deleted
    user returns disabled** until you run ``oneuser enable``. If the database is lost, as with the whole cloud, **all login tokens
    are revoked**, so scripts need new ones.
bugfixes:
  - >-
    patches - an interrupted "Save as template" or ``onevm save`` left a template with the original images, which started
    without the VM's data and could be deleted together with them. The template is now created last.
  - >-
    restore - the restore of a whole cloud omitted VMs that were created, or first backed up, after the control plane's backup.
    They now return from their own backups, on hold, also if they were deleted later.
