---
__gateway_directory: /usr/local/lib/nebula-ha/gateway
__gateway_uplinks: "{{ 'one_gateway_uplinks' | nebula.ha.setting }}"
__gateway_hosts: "{{ 'frontends' | nebula.ha.staying if __gateway_uplinks else [] }}"
__gateway_routes: "{{ inventory_hostname in __gateway_hosts }}"
__gateway_tunnel_hosts: >-
  {{ ('nodes' | nebula.ha.staying + __gateway_hosts) | unique if __gateway_uplinks or 'one_vxlan_unicast' | nebula.ha.setting else [] }}
__gateway_tunnels: "{{ inventory_hostname in __gateway_tunnel_hosts }}"
__gateway_address: "{{ inventory_hostname | nebula.ha.host_address(hostvars) }}"
__gateway_interface: "{{ __gateway_found.stdout.split()[1] }}"
__gateway_peers: "{{ __gateway_hosts | reject('equalto', inventory_hostname) | map('nebula.ha.host_address', hostvars) | list }}"

__gateway_tunnel_files: >-
  {{ {'/etc/nebula-ha/segments.json': lookup('nebula.ha.template', 'segments.json.j2'),
  '/etc/sysctl.d/60-nebula-ha-vxlan.conf': lookup('nebula.ha.template', 'sysctl.conf.j2'),
  '/etc/systemd/system/nebula-segments.service': lookup('nebula.ha.template', 'nebula-segments.service.j2'),
  '/etc/systemd/system/nftables.service.d/nebula-segments.conf': lookup('nebula.ha.template', 'nftables.service.conf.j2')}
  | combine(lookup('nebula.ha.program', 'gateway', directory=__gateway_directory,
  launchers={__gateway_directory ~ '/service': 'service', __gateway_directory ~ '/segments': 'segments'})) }}
__gateway_tunnel_units:
  nebula-segments.service:
    restart: [/etc/nebula-ha/segments.json, /etc/systemd/system/nebula-segments.service, "{{ __gateway_directory }}/segments"]
    at_once: true

__gateway_files:
  /etc/nebula-ha/gateway.json: "{{ lookup('nebula.ha.template', 'gateway.json.j2') }}"
  /etc/nebula-ha/gateway-vrrp.conf: "{{ lookup('nebula.ha.template', 'keepalived.conf.j2') }}"
  /etc/systemd/system/nebula-gateway.service: "{{ lookup('nebula.ha.template', 'nebula-gateway.service.j2') }}"
  /etc/systemd/system/nebula-gateway-vrrp.service: "{{ lookup('nebula.ha.template', 'nebula-gateway-vrrp.service.j2') }}"
  /etc/systemd/system/nebula-gateway-dns@.service: "{{ lookup('nebula.ha.template', 'nebula-gateway-dns@.service.j2') }}"
__gateway_units:
  nebula-gateway.service:
    # The service follows gateway.json while it runs.
    restart: "{{ __gateway_files | reject('equalto', '/etc/nebula-ha/gateway.json') | list + [__gateway_directory ~ '/service'] }}"
    started: false
  nebula-gateway-vrrp.service:
    started: false
