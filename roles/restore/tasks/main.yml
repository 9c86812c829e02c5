---
- name: Run a part of the restore
  ansible.builtin.include_tasks: "{{ restore_of }}.yml"
  when: restore_of != 'zone' or __restore_zone
