---
- name: Require the vault and its password file
  ansible.builtin.fail:
    msg: "{{ item }} does not exist: create it with nebula.ha.secrets, or copy it from the controller that has it."
  loop: "{{ [secrets_vault, secrets_password_file] }}"
  when: item is not file

- name: Read the vault
  ansible.builtin.set_fact:
    __secrets_plain: "{{ lookup('ansible.builtin.file', secrets_vault, rstrip=false) | ansible.builtin.unvault(__secrets_password) }}"
  no_log: true
