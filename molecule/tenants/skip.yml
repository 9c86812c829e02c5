---
- name: Skip the deployment
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Report the reason
      ansible.builtin.debug:
        msg: "The scenario needs a real OpenNebula: set ONE_SOURCE."
