---
- name: Deploy the cloud, unless the lab has the test double
  ansible.builtin.import_playbook: >-
    {{ 'skip.yml' if lookup('ansible.builtin.env', 'ONE_SOURCE') in ['', 'standin'] else '../../playbooks/site.yml' }}
