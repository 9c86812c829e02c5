---
# inventories/compact, unchanged: three hosts run everything except the nodes.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - converge
    - idempotence
    - verify
    - destroy
ansible:
  env:
    NEBULA_INVENTORY: molecule/compact-layout/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_SCENARIO_DIRECTORY}/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory
  playbooks:
    converge: ../default/converge.yml
dependency:
  command: python -m lab.molecule.secrets molecule/compact-layout/inventory
