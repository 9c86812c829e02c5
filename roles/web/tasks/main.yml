---
# The only place that chooses between the roles `sunstone` and `fireedge`.
- name: Install the web interface of the cloud's release series
  ansible.builtin.include_role:
    name: "nebula.ha.{{ 'web' | nebula.ha.of_series }}"
    rolespec_validate: false
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

# The web interface runs `onevm save` on its own host.
- name: Patch the CLI of a dedicated web host
  ansible.builtin.include_role:
    name: nebula.ha.patches
    rolespec_validate: false
  when: inventory_hostname not in groups['frontends'] | default([])
  tags: [configure]
