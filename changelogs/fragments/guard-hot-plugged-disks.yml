---
bugfixes:
  - vm_failover - stopping the guard on a blocklisted node no longer resumes a VM whose only Ceph disk was hot-plugged.
