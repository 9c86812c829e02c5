---
__preflight_declaration: "{{ inventory_hostname | nebula.ha.host_network(hostvars) }}"
# Whether each file in tasks/inspect applies to this host.
__preflight_inspections:
  network: "{{ 'facts' in __preflight_facts and __preflight_declaration | length > 0 }}"
  repository: "{{ inventory_hostname in __preflight_queries }}"
  ceph: "{{ 'facts' in __preflight_facts and 'ceph_hosts' in group_names }}"
  peers: "{{ 'facts' in __preflight_facts and __preflight_silent_members | length > 0 }}"
  adoption: >-
    {{ 'facts' in __preflight_facts and 'frontends' in group_names and __preflight_facts.facts.opennebula.version is not none
    and not __preflight_facts.facts.opennebula.ours }}
  allow_list: >-
    {{ 'facts' in __preflight_facts and 'frontends' in group_names and __preflight_facts.facts.opennebula.version is not none
    and __preflight_facts.facts.opennebula.allow_list | default('enforce') != 'enforce'
    and 'one_allow_list' | nebula.ha.setting(as_given=true) == 'auto' }}

# The results of preflight_facts for all hosts of this run. Their ansible_facts list every installed package, which is slow to template.
__preflight_all: >-
  {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, ['__preflight_facts'])
  | map('dict2items') | map('rejectattr', 'key', 'eq', 'ansible_facts') | map('items2dict'))) }}
# The results of ceph_host_info, host_network, cloud_survey and allow_list_info, which not every host has run.
__preflight_disks: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars) | map(attribute='__preflight_ceph', default={}))) }}
__preflight_plans: >-
  {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars)
  | map(attribute='__preflight_network', default={}))) }}
__preflight_surveys: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars) | map(attribute='__preflight_survey', default={}))) }}
__preflight_allow_lists: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars) | map(attribute='__preflight_allow_list', default={}))) }}
# The installed version on each front-end outside this run.
__preflight_releases: >-
  {{ dict(__preflight_excluded_frontends.results | default([]) | map(attribute='item')
  | zip(__preflight_excluded_frontends.results | default([]) | map(attribute='stdout', default=''))) }}
# The unreachable front-ends outside this run.
__preflight_unreachable: >-
  {{ __preflight_excluded_frontends.results | default([]) | selectattr('unreachable', 'defined') | map(attribute='item') }}

# Whether the shared storage was mounted and did not respond when the host was checked.
__preflight_storage_hung: "{{ __preflight_facts.facts.share | default(none) == {'mounted': true, 'writable': none} }}"

__preflight_frontends: "{{ groups['frontends'] | default([]) | difference(groups['leaving'] | default([])) }}"
# The unreachable hosts and excluded front-ends that this host knows, and those of them that some host can reach.
__preflight_silent_members: "{{ __preflight_silent | select('in', __preflight_facts.facts.members | default({})) }}"
__preflight_responding: >-
  {{ ansible_play_hosts | map('extract', hostvars) | map(attribute='__preflight_peers.results', default=[]) | flatten
  | selectattr('state', 'defined') | map(attribute='item') | unique }}
