---
# A manually installed zone is adopted, grown, shrunk and repaired while clients write to it.
ansible:
  env:
    NEBULA_INVENTORY: molecule/zone-membership/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_SCENARIO_DIRECTORY}/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory
dependency:
  command: python -m lab.molecule.secrets molecule/zone-membership/inventory
