---
- name: Create the declared networks, images and templates
  hosts: frontends
  become: true
  gather_facts: false
  roles:
    - nebula.ha.resources
