---
- name: Check that no load balancer has failed in this run
  ansible.builtin.fail:
    msg: >-
      {{ __adoption_balancers | difference(ansible_play_hosts) | join(', ') }} failed earlier in this run. Fix the error shown above, then
      run the playbook again. The virtual IP stays on its old host.
  when: __adoption_balancers | difference(ansible_play_hosts) | length > 0
  run_once: true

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
