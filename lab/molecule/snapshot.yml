---
# Save the hosts as the snapshot that other scenarios start from, replacing that of an earlier run.
- name: Snapshot the hosts for other scenarios
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Delete the old snapshot and take a new one
      ansible.builtin.include_tasks: tasks/hosts.yml
      loop:
        - [forget, converged]
        - [snapshot, converged, --stay-down]
      loop_control:
        loop_var: hosts_verb
