---
- name: Snapshot the cloud for the other scenarios
  ansible.builtin.import_playbook: ../../lab/molecule/snapshot.yml
