---
# Faults from a seed hit the cloud that `init` proposes, with monitoring and backups, while tenants work.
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
