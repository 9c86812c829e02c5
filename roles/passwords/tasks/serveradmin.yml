---
# Runs on the front-ends and the web hosts. The password exists only there, so the run after an interrupted one generates another.
- name: Check serveradmin's password
  nebula.ha.server_password:
    host: "{{ passwords_address }}"
    port: "{{ passwords_port }}"
    state: checked
    wait: "{{ passwords_timeout_s }}"
  register: __passwords_server
  when: "'frontends' in group_names"

- name: Replace serveradmin's password
  ansible.builtin.include_tasks: serveradmin_replace.yml
  when: >-
    (__passwords_rotates and 'strong' in __passwords_statuses)
    or __passwords_statuses | intersect(['weak', 'rejected']) != []
