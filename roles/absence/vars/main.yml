---
# Preflight and health read this file (module_utils/_system/membership.py).
__absence_record: /etc/nebula-ha/outdated-hosts
__absence_recorded: "{{ __preflight_facts.facts.missed | default([]) }}"
__absence_outdated: "{{ __absence_recorded | union(__one_absent) | select('in', groups['all']) | sort }}"
__absence_monitors: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__preflight_ceph.monitor', 'defined')
  | selectattr('__preflight_ceph.monitor') | map(attribute='inventory_hostname') }}
