---
- name: Open the vault
  ansible.builtin.include_tasks: read.yml

- name: Delete old passwords from the vault
  ansible.builtin.include_tasks: write.yml
  vars:
    __secrets_text: >-
      {{ __secrets_plain | nebula.ha.yaml_values(dict(__secrets_rotating | map('regex_replace', '$', '_before') | product([none]))) }}
  when: __secrets_rotating | length > 0
