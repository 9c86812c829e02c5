---
# Deploy the hyperconverged cloud with two tenants, two directories and ACME. It needs a real OpenNebula.
# The tests' files are stages that also run alone, as with PYTEST_ADDOPTS='-k test_3'.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - prepare
    - converge
    - verify
    - destroy
ansible:
  env:
    NEBULA_INVENTORY: molecule/hyperconverged/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_PROJECT_DIRECTORY}/molecule/hyperconverged/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/molecule/hyperconverged/inventory
        - --extra-vars=@${MOLECULE_SCENARIO_DIRECTORY}/vars/main.yml
dependency:
  command: python -m lab.molecule.secrets molecule/hyperconverged/inventory
