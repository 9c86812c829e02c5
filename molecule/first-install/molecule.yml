---
# `init` and `site` on three blank hosts with no file edited, then `uninstall`, and both again.
ansible:
  env:
    NEBULA_INVENTORY: molecule/first-install/inventory
