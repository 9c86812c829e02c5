---
- name: Filter the VMs' traffic
  ansible.builtin.include_tasks: filter.yml
  when: __vm_filter_on is true
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Stop filtering the VMs' traffic
  nebula.ha.service:
    stopped: [nebula-vm-filter.service]
  when: __vm_filter_on is false and __vm_filter_is_node
  tags: [service]
