---
# Called while oned is stopped.
- name: Upgrade OpenNebula's packages
  ansible.builtin.include_role:
    name: nebula.ha.repository
    tasks_from: upgrade.yml

# The packages have replaced the patched files.
- name: Patch the new drivers
  ansible.builtin.import_role: {name: nebula.ha.patches, rolespec_validate: false}
