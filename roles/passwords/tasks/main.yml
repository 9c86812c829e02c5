---
- name: Refuse to skip the tags configure and service
  ansible.builtin.fail:
    msg: "Services must be configured and restarted before their old passwords are revoked: run this again without --skip-tags."
  when: "'configure' in ansible_skip_tags or 'service' in ansible_skip_tags"

- name: Check that the host is reachable
  ansible.builtin.ping:
  register: __passwords_ping
  ignore_unreachable: true
  any_errors_fatal: false
  when: passwords_stage == 'health'

- name: Require all front-ends and web hosts
  ansible.builtin.fail:
    msg: >-
      No password was changed, because {{ __passwords_missing | join(', ') }} is down or excluded, and would return with revoked passwords.
      Bring it back, or reinstall it and run nebula.ha.site. Then run this again without --limit.
  when: passwords_stage == 'health' and __passwords_missing | length > 0
  run_once: true

# Every front-end has to apply the change: one that is down would keep the old password.
- name: Wait until the zone is healthy
  nebula.ha.zone_health:
    host: "{{ passwords_address }}"
    port: "{{ passwords_port }}"
    wait: "{{ passwords_timeout_s }}"
  run_once: true

- name: Set oneadmin's accepted passwords
  nebula.ha.zone_password:
    host: "{{ passwords_address }}"
    port: "{{ passwords_port }}"
    password: "{{ passwords_oneadmin }}"
    state: "{{ __passwords_state }}"
    wait: "{{ passwords_timeout_s }}"
  run_once: true
  when: passwords_stage != 'health'

- name: Set the database user's accepted passwords
  ansible.mariadb.mariadb_query:
    login_user: root
    login_unix_socket: "{{ passwords_db_socket }}"
    query: >-
      ALTER USER %s@localhost IDENTIFIED VIA
      {{ (['mysql_native_password USING PASSWORD(%s)'] * (__passwords_accepted | length)) | join(' OR ') }}
    positional_args: "{{ [passwords_db_user] + __passwords_accepted }}"
  no_log: true
  when: passwords_stage != 'health' and not ansible_check_mode
