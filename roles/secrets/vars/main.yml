---
__secrets_password: "{{ lookup('ansible.builtin.file', secrets_password_file) }}"
# from_yaml rejects the tag !unsafe, which a secret with braces needs.
__secrets_stored: >-
  {{ __secrets_plain | regex_replace('(?<=[:,[-]) *!unsafe ', ' ') | from_yaml | default({}, true) }}
__secrets_missing: "{{ (secrets_names + __secrets_ceph + __secrets_backup) | difference(__secrets_stored.keys()) }}"
# These two are not in secrets_names, because only passwords_all replaces them.
__secrets_ceph: "{{ ['one_ceph_secret'] if groups['ceph_hosts'] | default([]) else [] }}"
__secrets_backup: >-
  {{ ['one_backup_password'] if 'one_backup_repository' | nebula.ha.setting | default('') and one_backup_password is undefined else [] }}
__secrets_ca_missing: "{{ ['one_ca_key', 'one_ca_certificate'] | intersect(__secrets_stored.keys()) | length == 0 }}"

# The passwords being rotated. During a rotation, the vault keeps the old value as NAME_before.
__secrets_rotating: >-
  {{ secrets_names | map('regex_replace', '$', '_before') | select('in', __secrets_stored) | map('regex_replace', '_before$', '') | list }}
__secrets_old: >-
  {{ dict(__secrets_next | map('regex_replace', '$', '_before') | zip(__secrets_next | map('extract', __secrets_stored))) }}

# What passwords_all replaces beside the passwords. The hosts need the old values of __secrets_keys until they have the new ones.
__secrets_keys: "{{ __secrets_ceph + (['one_backup_password'] if 'one_backup_repository' | nebula.ha.setting | default('') else []) }}"
__secrets_replaced: >-
  {{ ['one_oneadmin_password', 'one_db_password'] + __secrets_keys
  + (['one_ca_key', 'one_ca_certificate'] if one_ca_key is defined else []) }}
__secrets_retired: "retired_%s_password_{{ __secrets_stored.secrets_rotation_began | lower }}"
# As the role passwords has read it from the hosts.
__secrets_ceph_id: "{{ hostvars[groups['ceph_hosts'][0]].__passwords_ceph.fsid }}"
