---
- name: Deploy the Ceph cluster
  ansible.builtin.include_tasks: deploy.yml
  when: ceph_cluster_hosts | length > 0
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
