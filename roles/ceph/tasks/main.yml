---
- name: Configure access to Ceph
  ansible.builtin.include_tasks:
    file: connect.yml
    apply:
      tags: ["{{ ['install', 'configure', 'service'] | difference(ansible_skip_tags) }}"]
  when: ceph_monitors | length > 0
  tags: ["{{ ['install', 'configure', 'service'] | difference(ansible_skip_tags) }}"]
