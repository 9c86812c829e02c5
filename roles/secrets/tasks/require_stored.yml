---
- name: Open the vault
  ansible.builtin.include_tasks: read.yml

- name: Find the secrets that do not come from the vault
  ansible.builtin.set_fact:
    __secrets_elsewhere: >-
      [{% for name in __secrets_replaced if lookup('ansible.builtin.vars', name, default=none) != __secrets_stored.get(name, '')
      %}"{{ name }}"{{ '' if loop.last else ',' }}{% endfor %}]
  no_log: true

- name: Require that the vault has the secrets in use
  ansible.builtin.fail:
    msg: >-
      Nothing was changed. The new value of {{ __secrets_elsewhere | from_json | join(', ') }} would have no effect, because it is not
      read from {{ secrets_vault }}. Write its value there, and remove its other definitions.
  when: __secrets_elsewhere | from_json | length > 0
