---
# MariaDB's maximum, and that of oned's requests. oned retries a larger statement forever, and applies no later one.
__database_max_packet: 1073741824

# Whether MariaDB can be queried. It may not be installed yet in check mode, and may be stopped with --skip-tags service.
__database_available: >-
  {{ (not ansible_check_mode or __database_service.missing | length == 0) and __database_unit.state | default('active') == 'active' }}

__database_row: "{{ __database_state.query_result[0][0] }}"
# Whether MariaDB's running settings differ from the desired ones. The frontend role also reads this, to restart oned with MariaDB.
# With --skip-tags configure the desired settings may not be on disk, so a restart would not apply them.
__database_restart: >-
  {{ __database_available and 'configure' not in ansible_skip_tags
  and [__database_row.bind_address, __database_row.isolation, __database_row.max_connections]
  != [database_bind_address, database_isolation | upper, database_max_connections | string] }}
# During an adoption, the user also has the password of the running oned, until the role adoption revokes it.
__database_needs_grants: >-
  {{ __database_available and ([__database_row.has_database, __database_row.has_rights] != [1, 1]
  or ([__database_row.has_user, __database_row.has_anonymous] != [1, 0] and 'nebula_adopting' not in group_names)) }}
__database_needs_packet: "{{ __database_available and not ansible_check_mode and __database_row.max_packet | int < __database_max_packet }}"
