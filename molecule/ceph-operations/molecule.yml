---
# The cloud's own Ceph: a full cluster, failed and added disks, added and removed hosts, and a rolling update.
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
