---
bugfixes:
  - frontend - VMs no longer hang in BOOT on a node without KVM that failed during a VM action (workaround ``qemu_parallel``).
