---
# Called by site on one front-end that is due for an update. The role patches has the table, and reads the source from this role.
- name: Check the new release's packages
  ansible.builtin.import_role: {name: nebula.ha.patches, tasks_from: check.yml, rolespec_validate: false}
