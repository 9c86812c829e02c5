---
- name: Open the vault
  ansible.builtin.include_tasks: read.yml

- name: Delete the old secret of Ceph
  ansible.builtin.include_tasks: write.yml
  vars:
    __secrets_text: "{{ __secrets_plain | nebula.ha.yaml_values({'one_ceph_secret_before': none, 'secrets_rotation_migrates': 'yes'}) }}"
