---
- name: End the role if the cloud has no Ceph of its own
  ansible.builtin.meta: end_role
  when: ceph_cluster_hosts | length == 0
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Deploy the Ceph cluster
  ansible.builtin.import_tasks: deploy.yml
