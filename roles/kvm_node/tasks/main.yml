---
- name: Install the node, configure its driver, name it, add it to the zone or remove it
  ansible.builtin.include_tasks: "{{ kvm_node_stage }}.yml"
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
