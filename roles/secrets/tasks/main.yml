---
- name: Generate the cloud's secrets
  ansible.builtin.include_tasks: generate.yml
  when: secrets_stage == 'generate'

- name: Show where the secrets are stored
  ansible.builtin.debug:
    msg:
      - "The secrets are in {{ secrets_vault }}, the vault password in {{ secrets_password_file }}. Back up both, and keep them out of git."
      - "Give {{ secrets_ca_file }} to users: it is the CA certificate that clients need to verify this cloud's certificates."
      - ""
      - "To let Ansible read the secrets, run this in every shell that you use:"
      - "  export ANSIBLE_VAULT_PASSWORD_FILE={{ secrets_password_file | quote }}"
  when: secrets_stage == 'generate'

- name: Add new passwords to the vault
  ansible.builtin.include_tasks: renew.yml
  when: secrets_stage == 'renew'

- name: Delete old passwords from the vault
  ansible.builtin.include_tasks: finish_rotation.yml
  when: secrets_stage == 'finish'
