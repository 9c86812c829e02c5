---
- name: Install the load balancers
  hosts: balancers
  become: true
  gather_facts: false
  tasks:
    - name: Configure HAProxy and keepalived
      ansible.builtin.import_role: {name: nebula.ha.balancer, rolespec_validate: false}

- name: Finish the adoption
  import_playbook: ../adoption_steps/finish.yml
