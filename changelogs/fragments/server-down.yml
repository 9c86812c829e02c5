---
major_changes:
  - >-
    While quorum holds, the playbooks run without a host that is down. ``site`` postpones the restarts that a quorum cannot afford, and
    exits with status 0 if that host is the only problem. Health reports ``settings_outdated`` from its return until the next ``site``.
bugfixes:
  - preflight - clocks that differ no longer keep ``site`` from applying ``one_ntp_servers``.
