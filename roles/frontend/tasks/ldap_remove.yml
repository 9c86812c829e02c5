---
- name: Restore the LDAP driver's earlier configuration
  ansible.builtin.command:
    argv: [mv, "{{ __frontend_ldap_saved }}", "{{ __frontend_ldap_conf }}"]
    removes: "{{ __frontend_ldap_saved }}"

# The settings go last, because they tell the next run that the removal is unfinished.
# The login guard stays: until its restart, which may be postponed, oned starts the guard again whenever it ends.
- name: Remove the directories' settings
  ansible.builtin.file:
    path: "{{ __frontend_ldap_directory }}"
    state: absent
