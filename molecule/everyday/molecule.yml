---
# Tenants use what the web interface offers them, in the cloud that `init` proposes.
ansible:
  env:
    NEBULA_INVENTORY: molecule/first-install/inventory
