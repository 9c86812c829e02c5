---
bugfixes:
  - New workarounds keep the scheduler running with hundreds of pending VMs (``scheduler_queue``), let guests scale their services
    (``onegate_json``), and protect oned from a host whose first NUMA node has no cores (``numa_cores``).
