---
minor_changes:
  - "lab - ``lab_kernel: own`` makes a host a QEMU VM with Debian's kernel, and a host in ``nfs_servers`` is a NAS with kernel NFS."
  - lab - ``lab_time_dilation`` slows the clocks of emulated hosts, so that a whole cloud runs on them without KVM.
