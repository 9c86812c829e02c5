---
- name: Find the interface with the host's address
  ansible.builtin.command:
    argv: [ip, -oneline, address, show, to, "{{ __gateway_address }}"]
  register: __gateway_found
  changed_when: false
  check_mode: false
  when: __gateway_routes
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Install the services of private networks
  nebula.ha.service:
    packages: >-
      {{ (['nftables'] if __gateway_tunnels else []) + (['conntrack', 'dnsmasq-base', 'keepalived'] if __gateway_routes else []) }}
    files: "{{ __gateway_tunnel_files | combine(__gateway_files if __gateway_routes else {}) if __gateway_tunnels else {} }}"
    units: "{{ __gateway_tunnel_units | combine(__gateway_units if __gateway_routes else {}) if __gateway_tunnels else {} }}"
    stopped: [nebula-gateway-vrrp.service, nebula-gateway.service, nebula-segments.service]
  register: __gateway_services
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

# The unit is ready when the host can take the gateways over again.
- name: Restart the gateways on one host at a time
  ansible.builtin.systemd_service:
    name: nebula-gateway.service
    state: restarted
  throttle: 1
  when: "'nebula-gateway.service' in __gateway_services.restart | default([]) and not ansible_check_mode"
  tags: [service]

# A new front-end starts only now that the others send it their advertisements. Without those, it would take the gateways too.
- name: Start the gateways
  nebula.ha.service:
    units: {nebula-gateway.service: {}, nebula-gateway-vrrp.service: {}}
  when:
    - __gateway_routes and not ansible_check_mode
    - __gateway_services is changed or __gateway_services.restart | default([]) != [] or __gateway_services.inactive | default(none) != []
  tags: [service]
