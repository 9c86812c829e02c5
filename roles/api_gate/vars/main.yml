---
__api_gate_directory: /usr/local/lib/nebula-ha/api-gate
__api_gate_launcher: "{{ __api_gate_directory }}/service"
__api_gate_code: "{{ lookup('nebula.ha.program', 'api_gate', directory=__api_gate_directory, launchers={__api_gate_launcher: 'service'}) }}"

# The hosts that may use the services' port, and name a client's address.
__api_gate_hosts: >-
  {{ ('frontends' | nebula.ha.staying + 'one_web_hosts' | nebula.ha.staying + 'balancers' | nebula.ha.staying) | unique
  | map('nebula.ha.host_address', hostvars) | union([api_gate_address]) | sort }}
__api_gate_frontends: >-
  {{ 'frontends' | nebula.ha.staying | map('nebula.ha.host_address', hostvars) | sort | map('regex_replace', '^', 'http://') | list }}
__api_gate_config:
  oned: http://{{ api_gate_address }}:{{ api_gate_rpc_port }}
  oneflow: http://{{ api_gate_address }}:{{ api_gate_flow_port }}
  events: tcp://127.0.0.1:2101
  hosts: "{{ __api_gate_hosts }}"
  own_addresses: "{{ __api_gate_hosts + ['one_virtual_ip' | nebula.ha.setting] | select | list }}"
  peers: "{{ __api_gate_frontends | map('regex_replace', '$', ':2652') | reject('eq', 'http://' ~ api_gate_address ~ ':2652') | list }}"
  servers: >-
    {{ dict(__api_gate_frontends | map('regex_replace', '$', ':' ~ 'one_health_port' | nebula.ha.setting)
    | zip(__api_gate_frontends | map('regex_replace', '$', ':' ~ api_gate_rpc_port))) }}
  server_accounts: "{{ 'one_server_accounts' | nebula.ha.setting }}"
  allow_list: "{{ 'one_allow_list' | nebula.ha.setting }}"
  allow_list_extra: "{{ 'one_allow_list_extra' | nebula.ha.setting }}"
  connections: "{{ balancer_api_connections | default(0) | int or ['one_rpc_connections' | nebula.ha.setting // 4, 1] | max }}"
  auth_file: /var/lib/one/.one/one_auth
  oned_conf: /etc/one/oned.conf
  objects_per_user: "{{ api_gate_objects_per_user | int }}"
  keeps_vlans: "{{ 'kept_vlans' | nebula.ha.works_around }}"
  log_directory: /var/log/nebula-api-gate
__api_gate_files:
  /etc/nebula-ha/api-gate.json: "{{ __api_gate_config | to_nice_json }}\n"
  /etc/systemd/system/nebula-api-gate.socket: "{{ lookup('nebula.ha.template', 'nebula-api-gate.socket.j2') }}"
  /etc/systemd/system/nebula-api-gate.service: "{{ lookup('nebula.ha.template', 'nebula-api-gate.service.j2') }}"

# Without load balancers, users connect to the ports of oned and OneFlow.
__api_gate_redirects: "{{ 'balancers' | nebula.ha.staying | length == 0 and 'api_gate' | nebula.ha.works_around }}"
