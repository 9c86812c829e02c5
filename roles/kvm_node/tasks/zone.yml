---
# The role maintain includes register.yml without this tag, so that no --skip-tags leaves a node disabled.
- name: Add the node to the zone
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/register.yml"
  tags: [service]
