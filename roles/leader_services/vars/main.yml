---
# The health agent's leader marker file. It holds the term and exists only while this server is the leader.
__leader_services_leader_marker: /run/nebula-health-agent/leads

__leader_services_program: /usr/local/lib/nebula-ha/leader_services
__leader_services_lost_uploads: /usr/local/lib/nebula-ha/lost_uploads
__leader_services_weak_tokens: /usr/local/lib/nebula-ha/weak_tokens
__leader_services_directory: /usr/local/lib/nebula-ha/leader-services
__leader_services_code: >-
  {{ lookup('nebula.ha.program', 'leader_services', directory=__leader_services_directory,
  launchers={__leader_services_program: 'reconcile', __leader_services_lost_uploads: 'lost_uploads',
  __leader_services_weak_tokens: 'weak_tokens'}) }}
# Earlier releases of lost_uploads imported this package from the health agent's directory.
__leader_services_old_library: /usr/local/lib/nebula-ha/health-agent/zone
# Each web host stores uploaded files in a subdirectory with its name (role sunstone).
__leader_services_uploads: /var/tmp/sunstone

# The units that run only on the leader.
__leader_services_units: "{{ 'leader_services' | nebula.ha.of_series | map(attribute='unit') | list }}"

# The showback timer's service is also protected against a manual start on a follower.
__leader_services_guarded: "{{ __leader_services_units + ['opennebula-showback.service'] }}"

# The role's own units, which start and stop the leader's services, run the cleanup once per term, and replace weak secrets.
__leader_services_own_units:
  - nebula-leader-services.service
  - nebula-lost-uploads.service
  - nebula-weak-tokens.service
  - nebula-leader-services.path
  - nebula-leader-services.timer

__leader_services_showback:
  /etc/systemd/system/opennebula-showback.service.d/nebula-showback.conf: >-
    {{ lookup('nebula.ha.template', 'showback.conf.j2', template_vars={'kind': 'service'}) }}
  /etc/systemd/system/opennebula-showback.timer.d/nebula-showback.conf: >-
    {{ lookup('nebula.ha.template', 'showback.conf.j2', template_vars={'kind': 'timer'}) }}

# The contents of all programs and systemd files that the role writes, by path.
__leader_services_files: >-
  {{ __leader_services_code | combine(__leader_services_showback)
  | combine(dict(__leader_services_own_units | map('regex_replace', '^', '/etc/systemd/system/')
  | zip(query('nebula.ha.template', *(__leader_services_own_units | map('regex_replace', '$', '.j2'))))),
  dict(__leader_services_guarded | select('search', 'service$')
  | map('regex_replace', '^', '/etc/systemd/system/') | map('regex_replace', '$', '.d/nebula-ha.conf')
  | product([lookup('nebula.ha.template', 'unit.conf.j2', template_vars={'kind': 'service'})])),
  dict(__leader_services_guarded | select('search', 'timer$')
  | map('regex_replace', '^', '/etc/systemd/system/') | map('regex_replace', '$', '.d/nebula-ha.conf')
  | product([lookup('nebula.ha.template', 'unit.conf.j2', template_vars={'kind': 'timer'})]))) }}

# The ports of the HTTP services, by package name, which is also the unit name.
__leader_services_http: "{{ 'leader_services' | nebula.ha.of_series | selectattr('port') | items2dict('package', 'port') }}"

# oned's URL for OneFlow and OneGate. The path tells the API gate which of them calls.
__leader_services_oned: >-
  {{ 'http://' ~ leader_services_address ~ ':2652/SERVICE/RPC2' if 'api_gate' | nebula.ha.works_around
  else 'http://localhost:' ~ 'one_rpc_port' | nebula.ha.setting ~ '/RPC2' }}

# OneGate's settings. OneFlow runs on the same host, but no longer listens on the loopback address.
__leader_services_gate: >-
  {{ {'gate_address' | nebula.ha.of_series: leader_services_address,
  'one_xmlrpc': __leader_services_oned | replace('SERVICE', 'onegate'),
  'oneflow_server': 'http://' ~ leader_services_address ~ ':' ~ __leader_services_http['opennebula-flow']} }}

# Only nebula-leader-services starts and stops the leader's services. On a follower, a condition in their units prevents any other start,
# for example as a dependency of oned.
__leader_services_unit_states: >-
  {{ dict(__leader_services_own_units | select('search', '(path|timer)$') | product([{}]))
  | combine(dict(__leader_services_guarded | product([{'enabled': false, 'started': false}])),
  {'opennebula-flow.service': __leader_services_http_units['flow'], 'opennebula-gate.service': __leader_services_http_units['gate']}) }}

# The files that each service reads at startup. dpkg rewrites the .list file whenever it unpacks the package.
__leader_services_http_units:
  flow:
    enabled: false
    started: false
    at_once: true
    restart:
      - /etc/one/oneflow-server.conf
      - /var/lib/dpkg/info/opennebula-flow.list
      # The patch service_owner.
      - /usr/lib/one/ruby/nebula_service_owner.rb
      - /usr/lib/one/ruby/opennebula/flow/service_pool.rb
  gate:
    enabled: false
    started: false
    at_once: true
    restart: [/etc/one/onegate-server.conf, /var/lib/dpkg/info/opennebula-gate.list]
