---
- name: Open the vault
  ansible.builtin.include_tasks: read.yml

- name: Delete the old secret of Ceph
  ansible.builtin.include_tasks: write.yml
  vars:
    # Not a word such as "yes", because ansible-core 2.22 masks the values of a vault in all output.
    __secrets_text: >-
      {{ __secrets_plain | nebula.ha.yaml_values(
           {'one_ceph_secret_before': none, 'secrets_rotation_migrates': __secrets_stored.secrets_rotation_began}) }}
