---
- name: Reject an invalid passwords_all
  ansible.builtin.fail:
    msg: "passwords_all is {{ passwords_all }}: write true to replace every secret, or false to rotate only the passwords."
  when: passwords_all | string | lower not in ['true', 'yes', 'on', '1', 'false', 'no', 'off', '0']
  run_once: true

- name: Check that every secret can be replaced
  ansible.builtin.include_tasks: check_all.yml
  when: passwords_all | bool
