---
# The procedures of the runbook, in the cloud that `init` proposes and under API and guest writes.
ansible:
  env:
    NEBULA_INVENTORY: molecule/first-install/inventory
