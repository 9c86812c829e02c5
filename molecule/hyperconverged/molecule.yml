---
# make test: deploy inventories/hyperconverged on Debian 13 with OpenNebula 7.4 and default settings, twice. Then the leader's host loses
# power under VMs and API writes. The step `hyperconverged-checks` adds check mode on the new hosts, and the slower tests.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - prepare
    - verify plan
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
dependency:
  command: python -m lab.molecule.secrets molecule/hyperconverged/inventory
