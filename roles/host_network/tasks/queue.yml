---
# All hosts run this file for every turn, so they wait while one of them includes the turn.
- name: Change the network of {{ __host_network_turn }}
  ansible.builtin.include_tasks:
    file: turn.yml
    apply:
      any_errors_fatal: true
  when: inventory_hostname == __host_network_turn
