---
- name: Generate the cloud's secrets
  ansible.builtin.include_tasks: generate.yml
  when: secrets_of == 'make'

- name: Add new passwords to the vault
  ansible.builtin.include_tasks: renew.yml
  when: secrets_of == 'renew'

- name: Delete old passwords from the vault
  ansible.builtin.include_tasks: finish_rotation.yml
  when: secrets_of == 'settle'
