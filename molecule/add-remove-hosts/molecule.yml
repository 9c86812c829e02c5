---
# Under load: add a web host and a node with one inventory line each, drain and stop a front-end, and remove the added hosts.
ansible:
  env:
    NEBULA_SNAPSHOT: converged
