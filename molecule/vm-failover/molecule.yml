---
# VMs with a BMC for each node: crashes, failed nodes, faults that must not get a node fenced, maintenance, and a power loss of the site.
ansible:
  env:
    NEBULA_SNAPSHOT: converged
