---
security_fixes:
  - >-
    frontend - a user's image could expose files that oneadmin can read, and pages of internal services. Users' images are now downloaded,
    unpacked and converted in sandboxes, and one that refers to other files is refused. SECURITY.md lists the secrets to replace.
breaking_changes:
  - >-
    Users cannot download images from private addresses or the cloud's networks, unless ``one_image_mirrors`` lists the server.
    Behind an HTTP proxy that needs host names, list the servers too, or set ``one_http_proxy_filters``.
    Local marketplaces, and users whose primary group is oneadmin, are not affected.
  - >-
    A user's image must be raw, ISO, qcow2, VMDK, VDI, VHD or VHDX. In a file datastore, the last four are stored as qcow2.
minor_changes:
  - >-
    A user's image may be compressed for Ceph too, or be the one disk in a tar archive, an OVA or an uploaded zip file.
  - >-
    health - ``image_imports_down`` reports a front-end that cannot import users' images.
