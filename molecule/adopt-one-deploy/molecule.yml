---
# `init` and `site` adopt three hosts that one-deploy has installed, under a VM that writes.
# With real packages in ONE_SOURCE, one-deploy itself runs; ONE_DEPLOY names another path or URL to clone it from.
ansible:
  env:
    NEBULA_INVENTORY: molecule/adopt-one-deploy/inventory
