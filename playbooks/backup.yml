---
# Makes a backup of the VMs and the control plane now, and lists all backups. -e backup_list=true only lists them.
- name: Back up the cloud
  hosts: frontends
  become: true
  gather_facts: false
  tasks:
    - name: Run the role backup (now)
      ansible.builtin.import_role:
        name: nebula.ha.backup
        rolespec_validate: false
      vars:
        backup_of: now
