---
# Shared by every scenario. The machines are those of molecule/inventory, made and destroyed by lab/hosts as for
# `make lab`; a scenario's molecule.yml holds its test_sequence and the snapshot that it starts from.
prerun: false
driver:
  name: default
platforms: []
# The secrets come before all that reads the inventory.
dependency:
  name: shell
  command: python -m lab.molecule.secrets
ansible:
  env:
    # The configuration that users get, not the one that molecule generates
    ANSIBLE_CONFIG: ${MOLECULE_PROJECT_DIRECTORY}/ansible.cfg
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_PROJECT_DIRECTORY}/molecule/inventory/.vault-password
    # idempotence reads the recap that this one prints
    ANSIBLE_STDOUT_CALLBACK: ansible.builtin.default
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/molecule/inventory
  playbooks:
    create: ${MOLECULE_PROJECT_DIRECTORY}/lab/molecule/create.yml
    destroy: ${MOLECULE_PROJECT_DIRECTORY}/lab/molecule/destroy.yml
verifier:
  name: testinfra
  options:
    # Without it testinfra reads the inventory that molecule generates, which knows no machine
    ansible-inventory: ${MOLECULE_PROJECT_DIRECTORY}/molecule/inventory
    v: true
    # The markers are defined in molecule/conftest.py, and tools/steps.py selects them.
    m: ${NEBULA_MARKERS:-not soak}
    durations: "10"
