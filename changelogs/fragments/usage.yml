---
minor_changes:
  - cli - ``nebula-ha top`` ranks the VMs by CPU, memory, disk I/O, network and space.
  - >-
    monitoring - the status page begins with the verdict, the room for new VMs and the busiest VMs. Its graphs show the peaks of
    VMs, hosts and Ceph for up to a year. The graphs of Raft remain in the Grafana dashboard.
