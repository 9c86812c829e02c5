---
__shutdown_command: /usr/local/bin/nebula-vm-failover
# The command's exit status if VMs may still be running.
__shutdown_incomplete: 3
__shutdown_has_nodes: "{{ 'nodes' | nebula.ha.staying | length > 0 }}"
# YAML reads off as false.
__shutdown_ignored: >-
  {{ hostvars[groups['frontends'] | first].vm_failover_mode | default('report') | string | lower in ['ignore', 'off', 'false', 'no'] }}
__shutdown_reachable: >-
  {{ ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__shutdown_ping'))
  | selectattr('1.ping', 'defined') | map('first') | list }}
__shutdown_frontends: "{{ __shutdown_reachable | select('in', groups['frontends']) | list }}"
# A host in several groups is powered off in the last of their stages. A host outside the collection's groups has no stage.
__shutdown_stage: >-
  {{ 'Ceph hosts' if 'ceph_hosts' in group_names
  else 'front-ends' if 'frontends' in group_names
  else 'other hosts' if group_names | intersect(['balancers', 'one_web_hosts', 'caches']) | length > 0
  else 'nodes' if 'nodes' in group_names else '' }}
