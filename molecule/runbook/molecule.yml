---
# The procedures of the runbook, in the cloud that `init` proposes and under API and guest writes.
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
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_SCENARIO_DIRECTORY}/../first-install/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/../first-install/inventory
verifier:
  options:
    ansible-inventory: ${MOLECULE_SCENARIO_DIRECTORY}/../first-install/inventory
dependency:
  command: python -m lab.molecule.secrets molecule/first-install/inventory
