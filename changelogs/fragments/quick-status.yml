---
minor_changes:
  - In a healthy cloud, ``nebula-ha status`` repeats only the outdated checks, and stays quick while VMs are created and deleted.
  - An idle cloud starts fewer processes. ``leader_services_interval_s`` is now 60, so a stopped OneFlow, OneGate or hook manager returns
    within a minute, and ``leader_services_timeout_s`` is 120.
