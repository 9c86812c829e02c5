---
# Rejoins a server that has lost its database. The old entry is removed first, or the zone would count two unresponsive servers.
- name: Remove the server from the zone
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/forget.yml"

- name: Rejoin the server with a new ID
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/join.yml"
