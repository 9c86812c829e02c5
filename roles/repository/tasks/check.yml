---
# One front-end suffices: one that is due for an update, or else any, in each run with an untested series.
# The role patches has the table, and reads the source from this role.
- name: Check the new release's packages
  ansible.builtin.include_role:
    name: nebula.ha.patches
    tasks_from: check.yml
    rolespec_validate: false
    apply:
      tags: [always]
  when: >-
    inventory_hostname == ansible_play_hosts | map('extract', hostvars) | selectattr('ansible_facts.packages_outdated', 'defined')
    | selectattr('ansible_facts.packages_outdated', 'contains', 'opennebula') | map(attribute='inventory_hostname')
    | first | default('' if 'is_tested' | nebula.ha.of_series else ansible_play_hosts | first)
  tags: [always]
