---
# The tests of the scenario `hyperconverged`, from the snapshot: the deployment, backups, alerts, failed hosts and the playbook drill.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify ../hyperconverged/tests
    - destroy
ansible:
  env:
    NEBULA_SNAPSHOT: converged
    NEBULA_INVENTORY: molecule/hyperconverged/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_PROJECT_DIRECTORY}/molecule/hyperconverged/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/molecule/hyperconverged/inventory
dependency:
  command: python -m lab.molecule.secrets molecule/hyperconverged/inventory
