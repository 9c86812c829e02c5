---
# Check mode on new hosts. Then deploy inventories/hyperconverged twice, and save the snapshot that other scenarios start from.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - prepare
    - verify
    - converge
    - idempotence
    - side_effect
    - destroy
ansible:
  env:
    NEBULA_INVENTORY: molecule/hyperconverged/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_PROJECT_DIRECTORY}/molecule/hyperconverged/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/molecule/hyperconverged/inventory
  playbooks:
    converge: ../default/converge.yml
    prepare: ../hyperconverged/prepare.yml
dependency:
  command: python -m lab.molecule.secrets molecule/hyperconverged/inventory
