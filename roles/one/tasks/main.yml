---
# The roles depend on this one, so this task takes an absent host out of every play after preflight. The host stays in its groups, and
# thereby in the other hosts' configuration.
- name: Leave out an absent host
  ansible.builtin.meta: end_host
  when: inventory_hostname in __one_absent and not __one_keeps_absent
  tags: [always]
