---
- name: Plan the host's network
  nebula.ha.host_network:
    state: planned
    bridge: "{{ __host_network_declaration.bridge }}"
    interfaces: "{{ __host_network_declaration.interfaces }}"
    addresses: "{{ __host_network_declaration.addresses }}"
  register: __host_network_plan

- name: List the hosts whose network changes
  ansible.builtin.set_fact:
    __host_network_turns: >-
      {{ ansible_play_batch | map('extract', hostvars) | selectattr('__host_network_plan.changed', 'defined')
      | selectattr('__host_network_plan.changed') | map(attribute='inventory_hostname') | reject('in', __host_network_needed) }}
  run_once: true

- name: Change the hosts' networks
  ansible.builtin.include_tasks: changes.yml
  when: __host_network_turns | length > 0
