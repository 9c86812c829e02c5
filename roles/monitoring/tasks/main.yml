---
- name: End the role if monitoring is disabled and not installed
  ansible.builtin.meta: end_role
  when:
    - ansible_facts['own_units'] | default(__monitoring_all_units) | intersect(__monitoring_all_units) | length == 0
    - not __one_exporters
  tags: [always]

- name: Set up or stop monitoring
  ansible.builtin.include_tasks:
    file: "{{ 'deploy.yml' if __one_exporters else 'stop.yml' }}"
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
