---
# Makes a backup of the VMs and the control plane now, and lists all backups. -e backup_list=true only lists them.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Back up the cloud
  hosts: "{{ 'frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  roles:
    - role: nebula.ha.backup
      vars:
        backup_stage: now
