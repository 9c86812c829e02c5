---
# Shared by every scenario. lab/hosts creates and destroys the hosts of molecule/inventory, as it does for
# `make lab`. A scenario's molecule.yml holds what differs: its test_sequence, NEBULA_SNAPSHOT or NEBULA_INVENTORY.
# If playbooks run on another inventory than that of `init`, it also names that one's vault password, arguments and secrets.
prerun: false
scenario:
  test_sequence: [dependency, destroy, create, verify, destroy]
driver:
  name: default
platforms: []
# Generate the secrets before any step reads the inventory.
dependency:
  name: shell
  command: python -m lab.molecule.secrets
ansible:
  env:
    # The configuration that users get, not the one that molecule generates
    ANSIBLE_CONFIG: ${MOLECULE_PROJECT_DIRECTORY}/ansible.cfg
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_PROJECT_DIRECTORY}/molecule/inventory/.vault-password
    # The idempotence step parses this callback's recap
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
    # By default testinfra reads the inventory that molecule generates, which has no hosts
    ansible-inventory: ${MOLECULE_PROJECT_DIRECTORY}/molecule/inventory
    v: true
    # The markers are defined in molecule/conftest.py, and tools/steps.py selects them.
    m: ${NEBULA_MARKERS:-not soak}
    durations: "10"
