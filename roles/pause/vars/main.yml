---
__pause_command: /usr/local/bin/nebula-vm-failover
# YAML reads off as false.
__pause_ignored: "{{ vm_failover_mode | default('report') | string | lower in ['ignore', 'off', 'false', 'no'] }}"
__pause_reachable: >-
  {{ ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__pause_ping'))
  | selectattr('1.ping', 'defined') | map('first') | list }}
