---
- name: Check the request, or restore the control plane or the data
  ansible.builtin.include_tasks: "{{ restore_stage }}.yml"
  when: restore_stage != 'zone' or __restore_zone
