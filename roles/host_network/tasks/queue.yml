---
# All hosts run this file once per changing host, so the others wait while that host runs turn.yml.
- name: Change the network of {{ __host_network_turn }}
  ansible.builtin.include_tasks:
    file: turn.yml
    apply:
      any_errors_fatal: true
  when: inventory_hostname == __host_network_turn
