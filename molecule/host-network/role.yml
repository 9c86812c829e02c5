---
- name: Configure the host's network
  hosts: nodes
  become: true
  gather_facts: false
  tasks:
    - name: Configure bridges, bonds and VLANs
      ansible.builtin.import_role:
        name: nebula.ha.host_network
        rolespec_validate: false
