---
- name: Save the LDAP driver's earlier configuration
  ansible.builtin.command:
    argv: [cp, --preserve, "{{ __frontend_ldap_conf }}", "{{ __frontend_ldap_saved }}"]
    creates: "{{ __frontend_ldap_saved }}"
    removes: "{{ __frontend_ldap_conf }}"
  when: not __frontend_had_ldap

# The driver reads its files at every login. Only a new guard needs a restart of oned.
- name: Write the directories' settings and the login guard
  nebula.ha.service:
    packages: [python3-ldap3]
    files: >-
      {{ __frontend_ldap_files.files | combine(lookup('nebula.ha.program', 'login_guard', directory=__frontend_login_guard | dirname,
      launchers={__frontend_login_guard: 'relay'}, executable=true)) }}
    secret_files: "{{ __frontend_ldap_files.secret_files }}"
  vars:
    __frontend_ldap_files: "{{ 'one_ldap' | nebula.ha.setting | nebula.ha.ldap_files }}"
