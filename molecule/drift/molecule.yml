---
# Five hosts drift from the inventory: check mode reports it, and site.yml repairs that and nothing else.
ansible:
  env:
    NEBULA_SNAPSHOT: converged
