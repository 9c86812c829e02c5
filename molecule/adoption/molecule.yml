---
# `init` and `site` adopt three hosts that one-deploy has installed, under a VM that writes.
# With real packages in ONE_SOURCE, one-deploy itself runs; ONE_DEPLOY names another path or URL to clone it from.
# With NEBULA_ADOPTED=sqlite, they adopt a single front-end with SQLite, and grow it with two blank hosts.
ansible:
  env:
    NEBULA_INVENTORY: molecule/adoption/${NEBULA_ADOPTED:-one-deploy}/inventory
