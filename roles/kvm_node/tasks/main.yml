---
- name: Run the node's stage
  ansible.builtin.include_tasks: "{{ kvm_node_of }}.yml"
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
