---
# The cloud that `init` writes, with backups and alerts, after three years. It needs a real OpenNebula.
# The tests' files are stages that also run alone on the existing lab, as with PYTEST_ADDOPTS='-k test_3'.
ansible:
  env:
    NEBULA_INVENTORY: molecule/first-install/inventory
