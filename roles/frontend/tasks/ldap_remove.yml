---
- name: Restore the LDAP driver's earlier configuration
  ansible.builtin.command:
    argv: [mv, "{{ __frontend_ldap_saved }}", "{{ __frontend_ldap_conf }}"]
    removes: "{{ __frontend_ldap_saved }}"

# The settings go last, because they tell the next run that the removal is unfinished.
- name: Remove the login guard and the directories' settings
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop:
    - "{{ __frontend_login_guard | dirname }}"
    - "{{ __frontend_ldap_directory }}"
