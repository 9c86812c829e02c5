---
# A partitioned leader with pending writes rejoins the cloud of `default`. RETURNS_TRIALS sets the number of trials per variant.
ansible:
  env:
    NEBULA_SNAPSHOT: converged
