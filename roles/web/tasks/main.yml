---
# The only place that chooses between the roles `sunstone` and `fireedge`.
- name: Install the web interface of the cloud's release series
  ansible.builtin.include_role:
    name: "nebula.ha.{{ 'web' | nebula.ha.of_series }}"
    rolespec_validate: false
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
