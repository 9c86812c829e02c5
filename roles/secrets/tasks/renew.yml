---
- name: Open the vault
  ansible.builtin.include_tasks: read.yml

# An interrupted rotation resumes with the passwords that it generated, because they may already be in use.
- name: Generate new passwords
  ansible.builtin.set_fact:
    __secrets_next: >-
      {{ dict(__secrets_due | zip(query('ansible.builtin.password', *(['/dev/null'] * __secrets_due | length),
      length=secrets_length, chars=['ascii_letters', 'digits']))) }}
  vars:
    __secrets_due: "{{ secrets_names | reject('in', __secrets_rotating) | list }}"
  no_log: true

- name: Write old and new passwords to the vault
  ansible.builtin.include_tasks: write.yml
  vars:
    __secrets_text: "{{ __secrets_plain | nebula.ha.yaml_values(__secrets_next | combine(__secrets_old)) }}"
  when: __secrets_next | length > 0

- name: Save old and new passwords for later plays
  ansible.builtin.set_fact:
    secrets_renewed: "{{ __secrets_stored | combine(__secrets_old, __secrets_next) }}"
  no_log: true
