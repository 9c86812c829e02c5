---
- name: Set up VM failover
  hosts: frontends:nodes
  become: true
  gather_facts: false
  roles:
    - role: nebula.ha.vm_failover

- name: Create the resources of the test VMs
  ansible.builtin.import_playbook: ../default/resources.yml
