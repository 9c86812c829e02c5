---
# keepalived starts only after the old holder has released the address, so two hosts never have it.
- name: Configure the load balancers without starting keepalived
  ansible.builtin.include_role:
    name: nebula.ha.balancer
    rolespec_validate: false
  vars:
    __balancer_defers_start: true
  when: inventory_hostname in __adoption_balancers

- name: Release the virtual IP on its old host
  nebula.ha.adoption:
    state: released
  when: inventory_hostname in groups['nebula_adopting']

- name: Start keepalived
  ansible.builtin.include_role:
    name: nebula.ha.balancer
    tasks_from: first_start.yml
    rolespec_validate: false
  when: inventory_hostname in __adoption_balancers
