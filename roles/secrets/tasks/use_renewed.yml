---
# Ansible has read the vault at the start of the run. Facts take precedence over those values.
- name: Use the new secrets in later plays
  ansible.builtin.set_fact:  # noqa: var-naming[no-role-prefix] - these are the vault's variables
    one_oneadmin_password: "{{ __secrets_renewed.one_oneadmin_password | default(omit) }}"
    one_db_password: "{{ __secrets_renewed.one_db_password | default(omit) }}"
    one_ceph_secret: "{{ __secrets_renewed.one_ceph_secret | default(omit) }}"
    one_backup_password: "{{ __secrets_renewed.one_backup_password | default(omit) }}"
    one_backup_password_before: "{{ __secrets_renewed.one_backup_password_before | default(omit) }}"
    one_ca_key: "{{ __secrets_renewed.one_ca_key | default(omit) }}"
    one_ca_certificate: "{{ __secrets_renewed.one_ca_certificate | default(omit) }}"
  vars:
    __secrets_renewed: "{{ hostvars['localhost'].secrets_renewed }}"
  no_log: true
