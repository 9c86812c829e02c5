---
# Each change that restarts a user-facing service is made PLANNED_TRIALS times while clients write: make bench ROUNDS=planned.
ansible:
  env:
    NEBULA_SNAPSHOT: converged
