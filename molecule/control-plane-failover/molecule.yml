---
# The leader fails while a client uses the virtual IP; then a follower, the load balancers and a cache do. DRILL_PROFILES, DRILL_TRIALS
# and DRILL_FAULTS select the leader's trials: tests/support/faults/drill.py. RETURNS_TRIALS repeats the return of an isolated leader.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify
    - verify others
    - destroy
ansible:
  env:
    NEBULA_SNAPSHOT: converged
