---
- name: Destroy the scenario's hosts
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Destroy the hosts
      ansible.builtin.include_tasks: tasks/hosts.yml
      vars:
        hosts_verb: [destroy, --abandoned] # also the hosts that a killed test left behind in another checkout
