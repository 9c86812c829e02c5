---
# The part of site.yml that applies the settings for backups.
- name: Set up backups
  hosts: frontends
  become: true
  gather_facts: false
  roles:
    - role: nebula.ha.backup
