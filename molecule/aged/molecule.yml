---
# The cloud that `init` writes, with backups and alerts, after three years. It needs a real OpenNebula.
# The tests' files are stages that also run alone on the existing lab, as with PYTEST_ADDOPTS='-k test_3'.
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
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_PROJECT_DIRECTORY}/molecule/first-install/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/molecule/first-install/inventory
verifier:
  options:
    ansible-inventory: ${MOLECULE_PROJECT_DIRECTORY}/molecule/first-install/inventory
dependency:
  command: python -m lab.molecule.secrets molecule/first-install/inventory
