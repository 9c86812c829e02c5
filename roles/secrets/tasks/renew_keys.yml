---
- name: Open the vault
  ansible.builtin.include_tasks: read.yml

# An interrupted rotation resumes with the secrets that it generated, because they may already be in use.
- name: Generate the new secrets
  when: "'secrets_rotation_began' not in __secrets_stored"
  block:
    - name: Create a new CA
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/ca.yml"
      when: "'one_ca_key' in __secrets_replaced"

    - name: Generate the secrets of Ceph and the backups
      ansible.builtin.set_fact:
        __secrets_next: >-
          {{ dict(__secrets_keys | zip(query('ansible.builtin.password', *(['/dev/null'] * __secrets_keys | length),
          length=secrets_length, chars=['ascii_letters', 'digits']))) }}
      no_log: true

    - name: Write the old and the new secrets to the vault
      ansible.builtin.include_tasks: write.yml
      vars:
        __secrets_text: >-
          {{ __secrets_plain | nebula.ha.yaml_values(__secrets_next | combine(__secrets_old,
          {'secrets_rotation_began': now(utc=true, fmt='%Y%m%dT%H%M%SZ')},
          {'one_ceph_secret': __secrets_ceph_id ~ ':keys:' ~ __secrets_next.one_ceph_secret}
          if __secrets_ceph else {},
          {'one_ca_key': __secrets_ca.key, 'one_ca_certificate': __secrets_ca.certificate} if __secrets_ca is defined else {})) }}

    - name: Open the changed vault
      ansible.builtin.include_tasks: read.yml

- name: Save the secrets for later plays
  ansible.builtin.set_fact:
    secrets_renewed: "{{ __secrets_stored }}"
  no_log: true
