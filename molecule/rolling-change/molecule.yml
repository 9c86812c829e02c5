---
# Rolling changes of settings and passwords on the front-ends while users write, and a power loss of all hosts.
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
