---
security_fixes:
  - >-
    restore - a restore of the control plane revived old passwords, login tokens, second factors, memberships, group
    administrators, and disabled or deleted accounts. Users now keep their current credentials and attributes, and **a deleted
    user returns disabled** until you run ``oneuser enable``. If the database is lost, as with the whole cloud, **all login tokens
    are revoked**, so scripts need new ones.
  - >-
    import_vm - an ``.ovf``, a ``.conf`` or a VMDK descriptor directly in ``/tmp``, ``/var/tmp`` or another directory with the
    sticky bit could name other users' files, and is now refused. **Move it and its disks into a subdirectory.**
minor_changes:
  - >-
    restore - a whole cloud that is restored without ``one_allow_list`` enforces the list, also if the lost one only recorded.
    The run ends with the tenants' stored values that new requests cannot have.
bugfixes:
  - >-
    restore - in a cloud that was created on Debian 13, a restore of the control plane could replace emoji and other 4-byte
    characters with ``?`` in the objects that it recounts.
  - >-
    patches - an interrupted "Save as template" or ``onevm save`` left a template with the original images, which started
    without the VM's data and could be deleted together with them. The template is now created last.
  - >-
    restore - the restore of a whole cloud omitted VMs that were created, or first backed up, after the control plane's backup.
    They now return from their own backups, on hold, also if they were deleted later.
