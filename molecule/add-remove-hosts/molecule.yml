---
# Under load, a web server and a node are added with one inventory line each, a front-end is drained and stopped, and they are removed.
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
