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

__passwords_frontend: "{{ groups['frontends'] | select('in', ansible_play_hosts_all) | first }}"
__passwords_frontend_address: "{{ __passwords_frontend | nebula.ha.host_address(hostvars) }}"
__passwords_keyring: "{{ __one_ceph_conf | dirname }}/nebula-ha.keyring"
# Exists from a host's evacuation until its VMs are back.
__passwords_marker: /var/lib/nebula-ha-remounting
# Whether pause.yml pauses HA or resumes it.
__passwords_pauses: true
__passwords_agent_marker: rotated-{{ hostvars['localhost'].secrets_renewed.secrets_rotation_began }}
# The nodes that run an agent.
__passwords_agents: >-
  {{ ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, ['__passwords_agent_key', 'stdout']))
  | selectattr(1) | map('first') | list }}
