---
# Rolling changes of settings and passwords on the front-ends while users write.
ansible:
  env:
    NEBULA_SNAPSHOT: converged
