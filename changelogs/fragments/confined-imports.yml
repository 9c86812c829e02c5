---
breaking_changes:
  - >-
    datastore guard - administrators' images, including ``one_images``, are now imported in the same sandboxes as users'
    images, from the same directories and servers as before. Existing images are unchanged. Before you import an image with a
    backing file, a data file, separate extents or qcow2 encryption, flatten it with ``qemu-img convert``. Internal snapshots
    are dropped, and ``lxd://`` appliances are refused. If health reports ``image_imports_down``, repair that first.
security_fixes:
  - datastore guard - an image that an administrator imported could name oneadmin's files, which then became part of its disk.
bugfixes:
  - patches - a scheduled disk snapshot could take the quota that snapshots of whole VMs need. It now fails with the VM's error.
