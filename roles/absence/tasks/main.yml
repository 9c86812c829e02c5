---
- name: End the role if no host is or was absent
  ansible.builtin.meta: end_role
  when: __one_absent + __absence_recorded == []
  tags: [always]

- name: Begin or finish a run with absent hosts
  ansible.builtin.import_tasks: "{{ absence_stage }}.yml"
  tags: [always]
