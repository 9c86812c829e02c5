---
# Generates the passwords and CA of a new cloud in an encrypted vault in the inventory. Adds missing secrets and never overwrites any.
- name: Generate the cloud's secrets
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Run the role secrets
      ansible.builtin.import_role:
        name: nebula.ha.secrets
        rolespec_validate: false
