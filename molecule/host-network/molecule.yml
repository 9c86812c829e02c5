---
# The role host_network on a host with its own kernel and ifupdown: a bridge, a bond, a VLAN, rollbacks and reboots.
ansible:
  env:
    NEBULA_INVENTORY: molecule/host-network/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_SCENARIO_DIRECTORY}/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory
dependency:
  command: python -m lab.molecule.secrets molecule/host-network/inventory
