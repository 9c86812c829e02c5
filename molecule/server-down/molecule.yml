---
# The cloud that `init` proposes loses its quorum. Then it is operated while its first host is dead, and that host returns.
ansible:
  env:
    NEBULA_INVENTORY: molecule/first-install/inventory
