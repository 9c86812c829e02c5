---
- name: Configure the host's network
  hosts: nodes
  become: true
  gather_facts: false
  tasks:
    - name: Run the role host_network
      ansible.builtin.import_role:
        name: nebula.ha.host_network
        rolespec_validate: false
