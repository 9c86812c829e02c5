---
minor_changes:
  - >-
    restore - a VM's disks are written from the repository straight into thin images. Nothing is staged, time and space depend on the
    data only, and an interrupted restore resumes. Front-ends get the package ``fuse3``.
  - >-
    restore - the images of a restored VM are persistent. That of a disk that was not persistent is deleted when the VM is terminated,
    unless it was detached, locked or reused.
  - restore - a VM returns to its owner even if the owner's group no longer exists or the images exceed the owner's quota.
