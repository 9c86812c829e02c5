---
# Deploy inventories/hyperconverged with OpenNebula 7.4 and default settings, twice. Then the leader's host loses power under VMs and API
# writes. HCI_WHOLE=1 (make test-all) adds the other faults and the storage operations. HCI_QUICK=1 (make test) skips the
# check mode, the backup, the test alert and the browser.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - prepare
    - verify first_check
    - converge
    - idempotence
    - verify
    - destroy
ansible:
  env:
    NEBULA_INVENTORY: molecule/hyperconverged/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_SCENARIO_DIRECTORY}/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory
  playbooks:
    converge: ../default/converge.yml
verifier:
  options:
    ansible-inventory: ${MOLECULE_SCENARIO_DIRECTORY}/inventory
dependency:
  command: python -m lab.molecule.secrets molecule/hyperconverged/inventory
