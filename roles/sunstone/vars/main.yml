---
__sunstone_frontends: "{{ sunstone_servers | map(attribute='name') | list }}"
__sunstone_turns: "{{ '__sunstone_service' | nebula.ha.turns }}"

# The files that Sunstone reads at startup. dpkg rewrites the .list file whenever it unpacks the package.
__sunstone_startup_files: >-
  {{ ['/etc/one/sunstone-server.conf', '/var/lib/dpkg/info/opennebula-sunstone.list']
  + __sunstone_files.keys() | select('search', 'rb$') | list + __sunstone_auth | map('regex_replace', '^', '/var/lib/one/') | list }}

# Sunstone uses sunstone_auth to act on behalf of users. It reads one_auth at startup, to look up whether a user logs in with a key.
__sunstone_auth: [.one/sunstone_auth, .one/one_auth]

# Uploaded files stay here until OpenNebula has copied them. The uploads role mounts the directory on the front-ends under the same path. By
# default, datastores accept images from below /var/tmp.
__sunstone_uploads: "/var/tmp/sunstone/{{ inventory_hostname }}"
__sunstone_files:
  /usr/lib/one/sunstone/routes/nebula_uploads.rb: >
    {{ lookup('ansible.builtin.file', 'nebula_uploads.rb') if 'sunstone_routes' | nebula.ha.works_around else '# one_workarounds_off' }}
  /usr/lib/one/sunstone/routes/nebula_consoles.rb: >
    {{ lookup('ansible.builtin.file', 'nebula_consoles.rb') if 'sunstone_routes' | nebula.ha.works_around else '# one_workarounds_off' }}
  /usr/lib/one/sunstone/routes/nebula_checks.rb: "{{ lookup('ansible.builtin.file', 'nebula_checks.rb') }}\n"
  /usr/lib/one/sunstone/routes/nebula_calls.rb: "{{ lookup('ansible.builtin.file', 'nebula_calls.rb') }}\n"
  /etc/tmpfiles.d/nebula-uploads.conf: "{{ lookup('nebula.ha.template', 'nebula-uploads.conf.j2') }}"

__sunstone_settings:
  tmpdir: "{{ __sunstone_uploads }}"
  one_xmlrpc: "{{ sunstone_xmlrpc }}"
  oneflow_server: "{{ sunstone_oneflow }}"
  host: "{{ sunstone_address }}"
  port: "{{ sunstone_port | int }}"
  # For nebula_calls.rb.
  nebula_balancers: "{{ 'balancers' | nebula.ha.staying | map('nebula.ha.host_address', hostvars) | join(',') }}"
  # memcache-dalli fails with the library of Debian 12.
  sessions: memcache
  memcache_host: "{{ sunstone_memcached_address }}"
  memcache_port: "{{ sunstone_memcached_port | int }}"
  memcache_namespace: "{{ sunstone_memcached_namespace }}"
  # FireEdge is not installed. With these endpoints set, every login would wait for a refused connection.
  private_fireedge_endpoint: ""
  public_fireedge_endpoint: ""

# An HTTPS page may open only encrypted WebSockets. The load balancers terminate TLS, so the console proxy has no certificate.
__sunstone_consoles:
  vnc_client_port: "{{ sunstone_console_port | int }}"
  vnc_proxy_port: "{{ sunstone_address }}:29876"
  vnc_proxy_support_wss: true
  vnc_proxy_cert: /nonexistent
