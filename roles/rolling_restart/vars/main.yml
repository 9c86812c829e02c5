---
__rolling_restart_last_hosts: >-
  {{ ansible_play_hosts_all | select('in', hostvars) | map('extract', hostvars)
  | selectattr('__rolling_restart_last.stdout', 'defined') | selectattr('__rolling_restart_last.stdout')
  | map(attribute='inventory_hostname') | list if rolling_restart_last | length > 0 else [] }}
__rolling_restart_order: >-
  {{ rolling_restart_turns | rejectattr('host', 'in', __rolling_restart_last_hosts) | list
  + rolling_restart_turns | selectattr('host', 'in', __rolling_restart_last_hosts) | list }}
