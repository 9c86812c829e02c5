---
# `init` and `site` adopt three hosts that one-deploy has installed, under a VM that writes.
# With real packages in ONE_SOURCE, one-deploy itself runs; ONE_DEPLOY names another path or URL to clone it from.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify
    - destroy
ansible:
  env:
    NEBULA_INVENTORY: molecule/adopt-one-deploy/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_SCENARIO_DIRECTORY}/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory
verifier:
  options:
    ansible-inventory: ${MOLECULE_SCENARIO_DIRECTORY}/inventory
dependency:
  command: python -m lab.molecule.secrets molecule/adopt-one-deploy/inventory
