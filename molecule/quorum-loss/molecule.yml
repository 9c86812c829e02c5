---
# Two of three front-ends are lost permanently, and recover.yml recovers the zone from the third.
ansible:
  env:
    NEBULA_SNAPSHOT: converged
