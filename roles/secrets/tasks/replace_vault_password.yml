---
- name: Open the vault
  ansible.builtin.include_tasks: read.yml

# It may have encrypted files outside the inventory.
- name: Keep the old vault password in the vault
  ansible.builtin.include_tasks: write.yml
  vars:
    __secrets_text: "{{ __secrets_plain | nebula.ha.yaml_values({__secrets_retired % 'vault': __secrets_password}) }}"
  when: __secrets_retired % 'vault' not in __secrets_stored

- name: Replace the vault password
  nebula.ha.vault_password:
    password_file: "{{ secrets_password_file }}"
    paths: "{{ [secrets_inventory, secrets_vault, 'one_certificate_key' | nebula.ha.setting | default('')] | select }}"
  register: __secrets_rekeyed

- name: Open the vault with the new password
  ansible.builtin.include_tasks: read.yml

- name: Record the end of the rotation
  ansible.builtin.include_tasks: write.yml
  vars:
    __secrets_text: "{{ __secrets_plain | nebula.ha.yaml_values({'secrets_rotation_began': none, 'secrets_rotation_migrates': none}) }}"

- name: Show what the operator has to do
  ansible.builtin.debug:
    msg: >-
      {{ ['The rotation that began at ' ~ __secrets_stored.secrets_rotation_began | lower ~ ' is complete.'
      ~ ' It replaced the secrets of that time.',
      'Back up ' ~ secrets_password_file ~ ' and what it opens: '
      ~ __secrets_rekeyed.written | join(', ') ~ '.',
      'Change the secrets that you added yourself, such as those of BMCs and users, at their services and in the vault.']
      + (['Give users the new ' ~ secrets_ca_file ~ ', and have them delete the old one.'] if one_ca_certificate is defined else []) }}
