---
- name: Set up backups
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Configure the backup service
      ansible.builtin.import_role: {name: nebula.ha.backup, rolespec_validate: false}
