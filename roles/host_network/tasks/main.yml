---
# Skipping either tag skips the role, because a change must not run without its rollback unit.
- name: Configure the declared host network
  ansible.builtin.include_tasks:
    file: "{{ host_network_stage }}.yml"
    apply:
      tags: [configure, service]
  when: __host_network_applies[host_network_stage]
  tags: [configure, service]
