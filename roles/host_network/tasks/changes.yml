---
- name: Record the host's MTUs for the other hosts
  ansible.builtin.set_fact:
    __host_network_mtus: "{{ __host_network_plan.mtus }}"

- name: Install the network tools and the rollback unit  # noqa: no-handler - the change needs them
  nebula.ha.service:
    packages: "{{ __host_network_plan.packages }}"
    files:
      /usr/local/lib/nebula-ha/network-change: "{{ lookup('ansible.builtin.file', 'network-change', rstrip=false) }}"
      /etc/systemd/system/nebula-network-rollback.service: >-
        {{ lookup('ansible.builtin.file', 'nebula-network-rollback.service', rstrip=false) }}
    units:
      nebula-network-rollback: {started: false}
  when: __host_network_plan is changed

- name: Change the network of one host at a time
  ansible.builtin.include_tasks: queue.yml
  loop: "{{ [] if ansible_check_mode else __host_network_turns }}"
  loop_control:
    loop_var: __host_network_turn
