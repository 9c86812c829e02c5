---
__fireedge_frontends: "{{ fireedge_servers | map(attribute='name') | list }}"
__fireedge_turns: "{{ '__fireedge_service' | nebula.ha.turns }}"

# The files that FireEdge reads at startup. dpkg rewrites the .list file whenever it unpacks the package.
__fireedge_startup_files: >-
  {{ ['/etc/one/fireedge-server.conf', '/etc/one/fireedge/sunstone/sunstone-server.conf',
  '/etc/systemd/system/opennebula-fireedge.service.d/nebula-ha.conf', '/var/lib/dpkg/info/opennebula-fireedge.list',
  '/var/lib/one/.one/sunstone_auth'] + __fireedge_script_paths }}

# The scripts to install, and whether Node.js loads each before FireEdge.
__fireedge_scripts:
  common.js: true
  api_calls.js: true
  local_oned.js: true
  listen_or_exit.js: true
  upload_space.js: true
  upload_owners.js: true
  second_factor.js: true
  worker_pool.js: "{{ 'fireedge_workers' | nebula.ha.works_around }}"
  consoles.js: "{{ 'fireedge_consoles' | nebula.ha.works_around }}"
  live_updates.js: "{{ 'fireedge_updates' | nebula.ha.works_around }}"
  shared_logins.js: "{{ 'fireedge_sessions' | nebula.ha.works_around }}"
  log_access.js: "{{ 'log_access' | nebula.ha.works_around }}"
  user_commands.js: "{{ 'fireedge_commands' | nebula.ha.works_around }}"
  domain_logins.js: "{{ 'one_ldap' | nebula.ha.setting is truthy }}"
  tenant_views.js: "{{ fireedge_adjust_views | bool }}"
  vm_logs.js: "{{ 'vm_logs' | nebula.ha.works_around }}"
  client_address.rb: false
__fireedge_library: /usr/local/lib/nebula-ha/
__fireedge_script_paths: "{{ __fireedge_scripts | map('regex_replace', '^', __fireedge_library) | list }}"
__fireedge_script_files: "{{ dict(__fireedge_script_paths | zip(query('ansible.builtin.file', *__fireedge_scripts, rstrip=false))) }}"
__fireedge_preloads: "{{ __fireedge_scripts | dict2items | selectattr('value') | map(attribute='key') | list }}"

# Uploaded files stay here until OpenNebula has copied them. The uploads role mounts the directory on the front-ends under the same path. By
# default, datastores accept images from below /var/tmp.
__fireedge_uploads: "/var/tmp/sunstone/{{ inventory_hostname }}"
__fireedge_files:
  /etc/nebula-ha/console-exclusions: "{{ lookup('nebula.ha.template', 'console-exclusions.j2') }}"
  /etc/systemd/system/opennebula-guacd.service.d/nebula-ha.conf: "{{ lookup('nebula.ha.template', 'guacd.conf.j2') }}"
  /etc/systemd/system/opennebula-fireedge.service.d/nebula-ha.conf: "{{ lookup('nebula.ha.template', 'unit.conf.j2') }}"
  /etc/tmpfiles.d/nebula-uploads.conf: "{{ lookup('nebula.ha.template', 'nebula-uploads.conf.j2') }}"

__fireedge_settings:
  host: "{{ fireedge_address }}"
  port: "{{ fireedge_port | int }}"
  one_xmlrpc: "{{ fireedge_xmlrpc }}"
  oneflow_server: "{{ fireedge_oneflow }}"
