---
# `init` and `site` adopt a single front-end with SQLite, under a VM that writes, and grow it with two blank hosts.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify
    - destroy
ansible:
  env:
    NEBULA_INVENTORY: molecule/adopt-sqlite/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_SCENARIO_DIRECTORY}/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory
verifier:
  options:
    ansible-inventory: ${MOLECULE_SCENARIO_DIRECTORY}/inventory
dependency:
  command: python -m lab.molecule.secrets molecule/adopt-sqlite/inventory
