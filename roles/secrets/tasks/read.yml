---
- name: Require the vault and its password file
  ansible.builtin.fail:
    msg: "{{ item }} does not exist: create it with nebula.ha.secrets, or copy it from the controller that has it."
  loop: "{{ [secrets_vault, secrets_password_file] }}"
  when: item is not file

# The lookup `file` would use the password with which this run began.
- name: Read the vault
  ansible.builtin.slurp:
    src: "{{ secrets_vault }}"
  register: __secrets_encrypted
  no_log: true

- name: Decrypt the vault
  ansible.builtin.set_fact:
    __secrets_plain: "{{ __secrets_encrypted.content | b64decode | ansible.builtin.unvault(__secrets_password) }}"
  no_log: true
