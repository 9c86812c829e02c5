---
- name: Deploy the cloud as a user does
  ansible.builtin.import_playbook: ../../playbooks/site.yml
