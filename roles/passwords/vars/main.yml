---
# The database passwords to accept. MariaDB allows several for one user.
__passwords_accepted: "{{ [passwords_db] + ([passwords_db_before] if passwords_stage == 'both' else []) }}"
__passwords_state: "{{ {'both': 'known', 'new': 'only'}[passwords_stage] }}"
__passwords_missing: >-
  {{ groups['frontends'] | union(ansible_play_hosts_all) | difference(ansible_play_hosts | map('extract', hostvars)
  | rejectattr('__passwords_ping', 'unreachable') | map(attribute='inventory_hostname')) | sort }}
