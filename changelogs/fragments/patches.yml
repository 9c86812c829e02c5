---
minor_changes:
  - The role ``patches`` holds the changes to OpenNebula's drivers. A patch that does not apply fails ``site``, patches return before an
    updated oned starts, and health reports ``patch_missing``. oned does not start if a security patch no longer applies.
security_fixes:
  - FireEdge saves VMs and imports marketplace apps as the user instead of oneadmin, and passes no user's text to a shell.
  - A VM's attributes cannot add markup to its libvirt domain, and ``TPM_STATE`` cannot replace its files. Only administrators may set
    ``HYPERV_OPTIONS`` and ``SPICE_OPTIONS``, or create an image from a file in ``/var/tmp`` that is not an upload.
bugfixes:
  - FireEdge keeps serving while it saves a VM as a template.
  - Users can attach volatile disks again.
  - Users can change the network of a template that an administrator saves from a VM.
  - A template that is shared by ``chgrp`` works without sharing its images, if only administrators can edit it.
