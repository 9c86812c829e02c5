---
- name: Mount the shared storage, or configure the zone's datastores
  ansible.builtin.include_tasks: "{{ datastore_stage }}.yml"
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
