---
- name: Open the vault
  ansible.builtin.include_tasks: read.yml

# Earlier copies of the backup repository accept only the old password.
- name: Rename the backups' old password
  ansible.builtin.include_tasks: write.yml
  vars:
    __secrets_text: >-
      {{ __secrets_plain | nebula.ha.yaml_values({'one_backup_password_before': none,
      __secrets_retired % 'backup': __secrets_stored.one_backup_password_before}) }}
  when: "'one_backup_password_before' in __secrets_stored"
