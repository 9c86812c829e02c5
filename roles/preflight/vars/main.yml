---
# The results of preflight_facts for all hosts of this run.
__preflight_all: "{{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, ['__preflight_facts']))) }}"
# The results of host_network, which a host has not run if it failed before.
__preflight_plans: >-
  {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars)
  | map(attribute='__preflight_network', default={}))) }}
# The installed version on each front-end outside this run.
__preflight_releases: >-
  {{ dict(__preflight_excluded_frontends.results | default([]) | map(attribute='item')
  | zip(__preflight_excluded_frontends.results | default([]) | map(attribute='stdout', default=''))) }}
# The unreachable front-ends outside this run.
__preflight_unreachable: >-
  {{ __preflight_excluded_frontends.results | default([]) | selectattr('unreachable', 'defined') | map(attribute='item') }}

# Whether the shared storage was mounted and did not respond when the host was checked.
__preflight_storage_hung: "{{ __preflight_facts.facts.share | default(none) == {'mounted': true, 'writable': none} }}"
