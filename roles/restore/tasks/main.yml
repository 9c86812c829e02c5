---
- name: Check the request, or restore the control plane or the data
  ansible.builtin.include_tasks: "{{ restore_of }}.yml"
  when: restore_of != 'zone' or __restore_zone
