---
# Long operations on VMs: faults while they are busy, backups and restores at size, and the import of a Debian guest.
# Most need a real OpenNebula.
ansible:
  env:
    NEBULA_SNAPSHOT: converged
    NEBULA_INVENTORY: molecule/hyperconverged/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_PROJECT_DIRECTORY}/molecule/hyperconverged/inventory/.vault-password
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/molecule/hyperconverged/inventory
dependency:
  command: python -m lab.molecule.secrets molecule/hyperconverged/inventory
