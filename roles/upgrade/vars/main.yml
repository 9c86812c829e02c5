---
__upgrade_address: "{{ 'one_address' | nebula.ha.setting }}"
__upgrade_port: "{{ 'one_rpc_port' | nebula.ha.setting }}"
__upgrade_database: "{{ 'one_db_name' | nebula.ha.setting }}"
__upgrade_write_attempts: 30
__upgrade_allows_repairs: false
__upgrade_hold: /etc/systemd/system/opennebula.service.d/nebula-upgrade.conf

# What must not run while its packages are replaced. The leader's services stop with oned.
__upgrade_sunstone_units: [opennebula-sunstone.service, opennebula-novnc.service]
__upgrade_units: "{{ ['opennebula.service', 'opennebula-scheduler.service', 'opennebula-fireedge.service'] + __upgrade_sunstone_units }}"

# The results of upgrade_state. That of a front-end which has left the play is outdated.
__upgrade_read: "{{ (__one_web_hosts + groups['nodes'] | default([])) | difference(groups['frontends']) | union(ansible_play_hosts) }}"
__upgrade_states: >-
  {{ dict(__upgrade_read | zip(__upgrade_read | map('extract', hostvars) | map(attribute='__upgrade_state', default={}))) }}
__upgrade_record: "{{ __upgrade_state.record | default({}, true) }}"
__upgrade_lost: "{{ groups['frontends'] | difference(ansible_play_hosts) }}"

# YAML reads off as false.
__upgrade_has_ha: >-
  {{ 'nodes' | nebula.ha.staying | length > 0
  and vm_failover_mode | default('report') | string | lower not in ['ignore', 'off', 'false', 'no'] }}

__upgrade_causes: >-
  {{ groups['frontends'] | map('extract', hostvars) | map(attribute='__upgrade_error', default='') | select | unique | join(' ')
  or 'A front-end became unreachable.' }}
# Hosts that have failed in site.yml.
__upgrade_failed_hosts: "{{ ansible_play_hosts_all | difference(ansible_play_hosts + __one_absent) }}"
