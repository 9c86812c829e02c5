---
# The database passwords to accept. MariaDB allows several for one user.
__passwords_accepted: "{{ [passwords_db] + ([passwords_db_before] if passwords_stage == 'both' else []) }}"
__passwords_state: "{{ {'both': 'known', 'new': 'only'}[passwords_stage] }}"
__passwords_missing: >-
  {{ groups['frontends'] | union(ansible_play_hosts_all) | difference(ansible_play_hosts | map('extract', hostvars)
  | rejectattr('__passwords_ping', 'unreachable') | map(attribute='inventory_hostname')) | sort }}

# The status of serveradmin's password on each front-end, and the hosts that need the password but are not in the play.
__passwords_statuses: >-
  {{ ansible_play_hosts | map('extract', hostvars, '__passwords_server') | map(attribute='status', default='unknown') }}
__passwords_left_out: >-
  {{ 'frontends' | nebula.ha.staying | union('one_web_hosts' | nebula.ha.staying) | difference(ansible_play_hosts) | sort }}
# Whether a strong password is replaced too.
__passwords_rotates: false
