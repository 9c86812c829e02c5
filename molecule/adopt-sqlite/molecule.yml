---
# `init` and `site` adopt a single front-end with SQLite, under a VM that writes, and grow it with two blank hosts.
ansible:
  env:
    NEBULA_INVENTORY: molecule/adopt-sqlite/inventory
