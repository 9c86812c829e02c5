---
# Before oned.conf names the guard, because oned does not start without it.
- name: Write oneadmin's password, oned's systemd drop-in, and the datastore guard with its sandboxes
  nebula.ha.service:
    directories:
      /var/lib/one/.one: {owner: oneadmin, group: oneadmin, mode: "0700"}
    secret_files:
      /var/lib/one/.one/one_auth:
        content: "oneadmin:{{ frontend_oneadmin_password }}\n"
        owner: oneadmin
        group: oneadmin
      # It has the HTTP proxy's password.
      /etc/nebula-ha/image-imports.json:
        content: "{{ lookup('nebula.ha.template', 'image-imports.json.j2') }}"
        group: oneadmin
        mode: "0640"
    files: >-
      {{ __frontend_guard_files | combine(__frontend_sandbox_files, __frontend_patcher_files, __frontend_supervisor_files,
      {__frontend_drop_in: lookup('nebula.ha.template', 'unit.conf.j2')}) }}
    units:
      nebula-image-download.socket:
        at_once: true
        restart: [/etc/systemd/system/nebula-image-download.socket]
      nebula-image-convert.socket:
        at_once: true
        restart: [/etc/systemd/system/nebula-image-convert.socket]
      nebula-image-admin-download.socket:
        at_once: true
        restart: [/etc/systemd/system/nebula-image-admin-download.socket]
      nebula-image-admin-convert.socket:
        at_once: true
        restart: [/etc/systemd/system/nebula-image-admin-convert.socket]

# Before oned.conf names the optimizer, because the scheduler driver does not start without it.
- name: Prepare rebalancing
  ansible.builtin.include_tasks:
    file: optimizer.yml
    apply:
      tags: [configure]
  when: __frontend_rebalances

- name: Check whether directory logins are configured
  ansible.builtin.stat:
    path: "{{ __frontend_ldap_directory }}"
  register: __frontend_ldap_state
  when: __frontend_has_ldap or ansible_facts['ldap_configured'] | default(true)

# Before oned.conf names the login guard.
- name: Configure directory logins
  ansible.builtin.include_tasks:
    file: ldap.yml
    apply:
      tags: [configure]
  when: __frontend_has_ldap

# Before oned.conf, which may name a patch's files. The module zone_member sees which patches need a restart of oned.
# Not imported, because the end_role of predict.yml would skip only as far as the end of an imported role.
- name: Patch OpenNebula
  ansible.builtin.include_role: {name: nebula.ha.patches, rolespec_validate: false}

- name: Find objects that need longer Raft timeouts
  nebula.ha.zone_size_info:
    database: "{{ frontend_db_name }}"
  register: __frontend_sizes

# SERVER_ID is not set here. The zone assigns it, and it is written when the server joins.
# The operator's settings are only staged. Each front-end applies them in its own restart.
- name: Write oned.conf, monitord.conf and defaultrc
  nebula.ha.oned_conf:
    files: "{{ __frontend_conf_files }}"
  register: __frontend_conf

- name: Remove directory logins
  ansible.builtin.include_tasks:
    file: ldap_remove.yml
    apply:
      tags: [configure]
  when: __frontend_had_ldap and not __frontend_has_ldap
