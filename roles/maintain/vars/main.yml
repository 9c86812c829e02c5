---
# "all" means the cloud's hosts. The inventory may also list others, such as the storage server, whose reboot would stall every VM.
__maintain_cloud: "{{ ['frontends', 'one_web_hosts', 'balancers', 'caches', 'nodes', 'ceph_hosts'] | map('nebula.ha.staying') | flatten }}"
__maintain_hosts: "{{ maintain_host | nebula.ha.members(groups, scope=__maintain_cloud) }}"
__maintain_ceph: "{{ inventory_hostname in 'ceph_hosts' | nebula.ha.staying and not __maintain_keeps_ceph }}"
# The role upgrade_debian sets these. Until all hosts have the new packages, Ceph's daemons keep running, so their host does not reboot.
__maintain_upgrades_debian: false
__maintain_keeps_ceph: false
# Whether an interrupted run may have stopped the host's oned, which must not start yet.
__maintain_resumes: false
__maintain_reboots: "{{ maintain_reboot | bool or maintain_update | bool }}"
# This marker exists from the start of an update until the host is back in service. After an interruption, there may be no pending updates
# left to show that work remains.
__maintain_marker: /var/lib/nebula-ha-updating
__maintain_needed: >-
  {{ not maintain_update | bool or maintain_done | bool or __maintain_updates is changed or __maintain_marker_file.stat.exists
  or __maintain_repair is changed or __maintain_reboot_required.results | map(attribute='stat.exists') is any
  or 'NEEDRESTART-SVC:' in __maintain_outdated.stdout or __maintain_qemu.outdated | default([]) | length > 0 }}

# The other hosts of each group in which one must keep running.
__maintain_substitutes: >-
  {{ ['balancers', 'one_web_hosts', 'caches'] | map('nebula.ha.staying') | select('contains', inventory_hostname)
  | map('difference', [inventory_hostname]) | select }}
__maintain_peers: >-
  {{ (maintain_frontends | map(attribute='name') | list + __maintain_substitutes | flatten) | unique | reject('eq', inventory_hostname) }}
__maintain_down: "{{ __one_absent + __maintain_pings.results | default([]) | select('unreachable') | map(attribute='item') | list }}"
__maintain_running: "{{ maintain_frontends | rejectattr('name', 'in', [inventory_hostname] + __maintain_down) }}"
__maintain_missing: "{{ maintain_frontends | selectattr('name', 'in', __maintain_down) | map(attribute='endpoint') }}"
__maintain_indispensable: >-
  {{ 2 * __maintain_running | length <= maintain_frontends | length
  or __maintain_substitutes | select('subset', __maintain_down) | list | length > 0 }}

# This host's endpoint if it is a front-end, and another front-end to query about the zone.
__maintain_endpoint: >-
  {{ maintain_frontends | selectattr('name', 'equalto', inventory_hostname) | map(attribute='endpoint') | first | default('') }}
__maintain_peer: "{{ (__maintain_running or maintain_frontends | rejectattr('name', 'equalto', inventory_hostname)) | first }}"
__maintain_address: "{{ __maintain_peer.endpoint | ansible.builtin.urlsplit('hostname') }}"
__maintain_alertmanagers: >-
  {{ maintain_frontends | rejectattr('name', 'equalto', inventory_hostname) | map(attribute='endpoint')
  | map('ansible.builtin.urlsplit', 'hostname') | list }}
__maintain_port: "{{ __maintain_peer.endpoint | ansible.builtin.urlsplit('port') }}"

# The services to hand over before maintenance. The virtual IP moves first, so that its new holder can route clients to the leader.
# Ceph is stopped too, so that it refuses the maintenance of a second host.
__maintain_units: >-
  {{ (['nebula-gateway'] if __maintain_endpoint and 'one_gateway_uplinks' | nebula.ha.setting else [])
  + (['keepalived'] if __maintain_keepalived else []) + (['opennebula'] if __maintain_endpoint else [])
  + (['ceph.target'] if __maintain_ceph else []) }}
# A single load balancer may have no virtual IP, and then has no keepalived.
__maintain_keepalived: >-
  {{ inventory_hostname in maintain_balancers
  and (maintain_balancers | length > 1 or 'one_virtual_ip' | nebula.ha.setting is truthy) }}
# Only one of these is enabled, depending on the OpenNebula release.
__maintain_web: >-
  {{ ['opennebula-fireedge.service', 'opennebula-sunstone.service']
  * (inventory_hostname in __maintain_web_hosts and __maintain_web_hosts | length > 1) }}
__maintain_web_hosts: "{{ 'one_web_hosts' | nebula.ha.staying }}"
# The only load balancer keeps the virtual IP, because the repair of a link may take days.
__maintain_edge: >-
  {{ ['nebula-gateway.service', 'nebula-gateway-vrrp.service'] * ('nebula-gateway' in __maintain_units)
  + ['keepalived.service'] * (__maintain_keepalived and maintain_balancers | length > 1) + __maintain_web }}
# Another host to ask about Ceph, preferably one that has just responded.
__maintain_ceph_others: "{{ 'ceph_hosts' | nebula.ha.staying | reject('in', [inventory_hostname] + __maintain_down) }}"
__maintain_ceph_peer: "{{ (__maintain_ceph_others | select('in', __maintain_peers) + __maintain_ceph_others + [inventory_hostname])[0] }}"
__maintain_relay_warning: >-
  {{ ' Keep it connected: it relays the traffic of two hosts whose direct path is broken.'
  if __maintain_link_stop.relays | default(false) else '' }}

__maintain_node: "{{ inventory_hostname in maintain_nodes }}"
__maintain_monitored: "{{ 'one_monitoring' | nebula.ha.setting }}"
# A plain node can be taken out of service without a connection to it.
__maintain_connects: "{{ __maintain_units | length > 0 or __maintain_reboots }}"
# While VMs may still run on the host, its silence is short and is renewed, so that alerts resume soon after a killed run.
__maintain_short_silence:
  servers: "{{ __maintain_alertmanagers }}"
  host: "{{ inventory_hostname }}"
  duration: 900
__maintain_report_s: 15
__maintain_finish: nebula.ha.maintain -e maintain_host={{ inventory_hostname }} -e maintain_done=true
__maintain_cause: >-
  {{ ansible_failed_result.results | default([]) | select('failed') | map(attribute='msg', default='') | join(' ')
  or ansible_failed_result.msg | default('See the error above.') }}
__maintain_silence_left: >-
  {{ ['its alerts may stay silenced for up to ' ~ maintain_silence_s ~ ' s']
  if __maintain_monitored and not __maintain_unsilenced.silenced | default(false) else [] }}
