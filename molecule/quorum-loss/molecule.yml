---
# Two of three front-ends are lost permanently, and recover.yml recovers the zone from the third.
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
