---
# Deploy the layout of inventories/lab with 20 nodes, twice. sshd keeps its default limit of ten simultaneous logins.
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
    NEBULA_INVENTORY: molecule/scale/inventory
    ANSIBLE_VAULT_PASSWORD_FILE: ${MOLECULE_SCENARIO_DIRECTORY}/inventory/.vault-password
    # As in make lab: a host that shares two cores with 29 others may not respond within ansible.cfg's 10 s.
    ANSIBLE_SSH_ARGS: -o ControlMaster=auto -o ControlPersist=60s -o ConnectTimeout=90 -o ServerAliveInterval=30
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory
  playbooks:
    converge: ../default/converge.yml
dependency:
  command: python -m lab.molecule.secrets molecule/scale/inventory
