---
- name: End the role without Ceph
  ansible.builtin.meta: end_role
  when: ceph_monitors | length == 0
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Configure access to Ceph
  ansible.builtin.import_tasks: connect.yml
