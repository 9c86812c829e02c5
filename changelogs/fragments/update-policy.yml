---
minor_changes:
  - >-
    update_policy - unattended-upgrades and needrestart no longer update or restart clustered services, or reboot a host. Install these
    updates with C(nebula.ha.maintain) and C(maintain_update=true).
  - maintain - C(maintain_update) also reboots a host on which installed updates are waiting for a restart.
bugfixes:
  - maintain - C(maintain_host=all) no longer selects inventory hosts outside the cloud, or hosts in C(one_leaving).
  - maintain - no longer fails on a single load balancer without a virtual IP.
