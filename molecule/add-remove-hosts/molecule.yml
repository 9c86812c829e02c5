---
# Under load: add a web host and a node with one inventory line each, drain and stop a front-end, and remove the added hosts.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify
    - destroy
ansible:
  env:
    NEBULA_SNAPSHOT: converged
