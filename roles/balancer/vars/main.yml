---
__balancer_certificate: /etc/haproxy/one.pem
# HAProxy expects a certificate's key at this path.
__balancer_key: /etc/haproxy/one.pem.key
__balancer_packages: "{{ balancer_packages + (['keepalived', 'nftables'] if balancer_virtual_ip else []) }}"

# The units, with the files whose change requires a reload.
__balancer_units: >-
  {{ {'haproxy': {'reload': ['/etc/haproxy/haproxy.cfg', __balancer_lua, __balancer_certificate, __balancer_key]}}
  | combine({'keepalived': {'reload': ['/etc/keepalived/keepalived.conf'], 'started': not __balancer_is_new}}
  if balancer_virtual_ip else {}, {} if balancer_certificate else __balancer_renewal_units) }}
# Whether this run sets up keepalived here. Until its peer knows it, a new instance gets no advertisements and would take the virtual IP.
# A front-end may have the package for its gateways, but has no certificate until it becomes a load balancer.
__balancer_is_new: >-
  {{ __balancer_defers_start or (balancer_virtual_ip | length > 0 and 'packages' in ansible_facts
  and not ('keepalived' in ansible_facts['packages'] and __balancer_state.exists)) }}
# Set by the role adoption, which starts keepalived once the virtual IP is free.
__balancer_defers_start: false
__balancer_turns: "{{ '__balancer_service' | nebula.ha.turns(balancer_hosts) }}"

__balancer_haproxy_files:
  /etc/haproxy/haproxy.cfg: "{{ lookup('nebula.ha.template', 'haproxy.cfg.j2') }}"
  /etc/haproxy/wait_for_leader.lua: "{{ lookup('ansible.builtin.file', 'wait_for_leader.lua', rstrip=false) }}"
  /etc/systemd/system/haproxy.service.d/nebula-ha.conf: "{{ lookup('nebula.ha.template', 'haproxy.service.conf.j2') }}"
__balancer_keepalived_files:
  /etc/keepalived/keepalived.conf: "{{ lookup('nebula.ha.template', 'keepalived.conf.j2') }}"
  /etc/keepalived/ask-haproxy: "{{ lookup('nebula.ha.template', 'ask-haproxy.j2') }}"
  /etc/keepalived/drain-vip: "{{ lookup('ansible.builtin.file', 'drain-vip', rstrip=false) }}"
  /etc/systemd/system/keepalived.service.d/nebula-ha.conf: "{{ lookup('nebula.ha.template', 'keepalived.service.conf.j2') }}"
  # Both load balancers bind the virtual IP, even while the other one holds it.
  /etc/sysctl.d/90-nebula-ha-balancer.conf: |
    net.ipv4.ip_nonlocal_bind=1

# The cloud's web interface, which selects a file in templates/web.
__balancer_web: "{{ 'web' | nebula.ha.of_series }}"
# The API gates' port for users, or 0 if requests go around them.
__balancer_api_gate_port: "{{ 2651 if 'api_gate' | nebula.ha.works_around else 0 }}"
__balancer_onegate_json: "{{ 'onegate_json' | nebula.ha.works_around }}"
__balancer_socket: /run/haproxy/admin.sock

__balancer_san: >-
  {{ [balancer_user_address, balancer_name] | select | list | union(balancer_certificate_names)
  | map('regex_replace', '^(?=[0-9.]+$|.*:)', 'IP:') | map('regex_replace', '^(?!IP:)', 'DNS:') | list }}

# A healthy host responds within milliseconds. An isolated or frozen leader must fail two checks within two seconds.
__balancer_check_timeout_ms: "{{ [balancer_check_interval_ms | int, 500] | max }}"
# How long the agent may delay a negative response without exceeding the check timeout.
__balancer_check_wait_ms: "{{ __balancer_check_timeout_ms | int - 100 }}"
# The pause before the next check after a failed one, and between checks of a server that is not the leader.
__balancer_recheck_ms: 100
__balancer_connect_ms: 500
# Concurrent requests of one address for the status page.
__balancer_status_requests: 32
# Seconds that uploads wait for a restarting web host or Sunstone, with one connection attempt per second.
__balancer_upload_wait_s: 30
# The HAProxy backends for each value of balancer_drain_backend. Consoles track the web backend.
__balancer_backends:
  "": [""]
  web: [web, uploads]
  api: [api, api_read, flow, gate]
# Name prefix of the sockets through which HAProxy forwards to itself.
__balancer_socket_prefix: nebula-ha
__balancer_lua: /etc/haproxy/wait_for_leader.lua

# The renewal of the certificate from the cloud's CA. With ACME, clients that connect to the address still get that one.
__balancer_renewal_program: /usr/local/lib/nebula-ha/certificate
__balancer_renewal_units:
  nebula-certificate.timer: {}
  nebula-certificate.service: {started: false}
__balancer_renewal_files: >-
  {{ lookup('nebula.ha.program', 'acme', directory=__balancer_renewal_program,
  launchers={__balancer_renewal_program ~ '/renew': 'presigned'})
  | combine({'/etc/systemd/system/nebula-certificate.service': lookup('nebula.ha.template', 'nebula-certificate.service.j2'),
  '/etc/systemd/system/nebula-certificate.timer': lookup('nebula.ha.template', 'nebula-certificate.timer.j2')}) }}

# The ACME directory. Empty if the cloud has none.
__balancer_acme: "{{ 'one_acme_directory' | nebula.ha.setting }}"
__balancer_acme_program: /usr/local/lib/nebula-ha/acme
__balancer_acme_settings: /etc/nebula-ha/acme
__balancer_acme_state: /var/lib/nebula-acme
__balancer_acme_peer_port: 2648
__balancer_acme_challenge_port: 2649
__balancer_acme_list: /etc/haproxy/default-certificate.list
__balancer_acme_directories: "{{ {__balancer_acme_state: {'mode': '0700'}, __balancer_acme_state ~ '/haproxy': {'mode': '0700'}} }}"
__balancer_acme_haproxy_files: "{{ {__balancer_acme_list: lookup('nebula.ha.template', 'default-certificate.list.j2')} }}"
__balancer_acme_files: >-
  {{ lookup('nebula.ha.program', 'acme', directory=__balancer_acme_program, launchers={__balancer_acme_program ~ '/service': 'service'})
  | combine({'/etc/systemd/system/nebula-acme.service': lookup('nebula.ha.template', 'nebula-acme.service.j2')},
  {__balancer_acme_settings ~ '/ca.pem': lookup('nebula.ha.template', 'acme-ca.pem.j2')} if 'one_acme_ca' | nebula.ha.setting else {}) }}
