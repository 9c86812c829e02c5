---
# Rolling changes of settings and passwords on the front-ends while users write, and a power loss of all hosts.
ansible:
  env:
    NEBULA_SNAPSHOT: converged
