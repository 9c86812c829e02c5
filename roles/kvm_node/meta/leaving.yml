---
# Stop the sockets first, or they would start libvirtd again.
- libvirtd.socket
- libvirtd-ro.socket
- libvirtd-admin.socket
- libvirtd
- nebula-conntrack
- nebula-disk-lock.path
- nebula-disk-lock
