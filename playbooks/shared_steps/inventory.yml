---
# Ansible provides hostvars to a play's host pattern only after an earlier play has begun. The filter `hosts` in the next play needs them
# to refuse former names. A task could not do that, because --limit, tags or --start-at-task can skip it.
- name: Load the hosts' variables
  hosts: all,localhost
  gather_facts: false
