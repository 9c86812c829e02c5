---
# `init` and `site` on three blank hosts with no file edited, then `uninstall`, and both again.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify
    - destroy
ansible:
  env:
    NEBULA_INVENTORY: molecule/first-install/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_SCENARIO_DIRECTORY}/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory
verifier:
  options:
    ansible-inventory: ${MOLECULE_SCENARIO_DIRECTORY}/inventory
dependency:
  command: python -m lab.molecule.secrets molecule/first-install/inventory
