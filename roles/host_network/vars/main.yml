---
__host_network_declaration: "{{ inventory_hostname | nebula.ha.host_network(hostvars) }}"
# The front-ends hold the drivers of all nodes.
__host_network_nodes: "{{ groups['nodes'] | default([]) if 'frontends' in group_names else [inventory_hostname] }}"
__host_network_applies:
  interfaces: "{{ __host_network_declaration | length > 0 }}"
  drivers: "{{ __host_network_nodes | map('nebula.ha.host_network', hostvars) | select | length > 0 }}"

__host_network_frontends: "{{ 'frontends' | nebula.ha.staying | nebula.ha.zone_endpoints(hostvars, 'one_rpc_port' | nebula.ha.setting) }}"
__host_network_absent: "{{ __host_network_frontends | selectattr('name', 'in', __one_absent) | map(attribute='endpoint') }}"
# The deployed hosts whose change waits, because their quorum already lacks a member. One that has returned is repaired later in the run.
__host_network_lacking: "{{ __one_absent + __preflight_machines.returned | default([]) }}"
__host_network_needed: >-
  {{ ['frontends', 'ceph_hosts'] | map('nebula.ha.staying') | reject('subset', groups['all'] | difference(__host_network_lacking))
  | flatten | map('extract', hostvars) | selectattr('__preflight_facts.facts.deployed', 'defined')
  | selectattr('__preflight_facts.facts.deployed') | map(attribute='inventory_hostname') }}
# This host's endpoint if it is a front-end.
__host_network_endpoint: >-
  {{ __host_network_frontends | selectattr('name', 'equalto', inventory_hostname) | map(attribute='endpoint') | join }}
# The other front-ends on which oned runs. Without any, there is no cloud to protect.
__host_network_running: >-
  {{ __host_network_oned.results | selectattr('rc', 'defined') | selectattr('rc', 'equalto', 0) | map(attribute='item') }}
__host_network_peer: "{{ __host_network_running | first | default({'name': inventory_hostname}) }}"

__host_network_ha_command: /usr/local/bin/nebula-vm-failover
__host_network_ha_unit: /etc/systemd/system/multi-user.target.wants/nebula-vm-failover.service
# After a killed run, HA resumes by itself once the host has had time to roll back and to rejoin the zone.
__host_network_pause_s: "{{ 2 * host_network_rollback_s | int + host_network_wait_s | int + 60 }}"

# The drivers on a front-end, and their copy on a registered node.
__host_network_driver_files:
  - /var/lib/one/remotes/etc/vnm/OpenNebulaNetwork.conf
  - "{{ 'node_scripts' | nebula.ha.of_series }}/etc/vnm/OpenNebulaNetwork.conf"
