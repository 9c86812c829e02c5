---
- name: Configure access to Ceph
  ansible.builtin.include_tasks: connect.yml
  when: ceph_monitors | length > 0
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
