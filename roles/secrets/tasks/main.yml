---
- name: Generate the cloud's secrets
  ansible.builtin.include_tasks: generate.yml
  when: secrets_stage == 'generate'

- name: Add new passwords to the vault
  ansible.builtin.include_tasks: renew.yml
  when: secrets_stage == 'renew'

- name: Delete old passwords from the vault
  ansible.builtin.include_tasks: finish_rotation.yml
  when: secrets_stage == 'finish'
