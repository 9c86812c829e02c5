---
# A Debian guest is imported from an OVA and from Proxmox VE, and survives its node. It needs a real OpenNebula and qemu-img.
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
