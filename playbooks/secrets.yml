---
# Generates the passwords and CA of a new cloud in an encrypted vault in the inventory. Adds missing secrets and never overwrites any.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Generate the cloud's secrets
  hosts: "{{ 'localhost' | nebula.ha.hosts }}"
  connection: local
  gather_facts: false
  roles:
    - nebula.ha.secrets
