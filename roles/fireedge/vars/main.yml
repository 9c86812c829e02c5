---
__fireedge_frontends: "{{ fireedge_servers | map(attribute='name') | list }}"
__fireedge_turns: "{{ '__fireedge_service' | nebula.ha.turns }}"

# The files that FireEdge reads at startup. dpkg rewrites the .list file whenever it unpacks the package.
__fireedge_startup_files:
  - /etc/one/fireedge-server.conf
  - /etc/one/fireedge/sunstone/sunstone-server.conf
  - /etc/systemd/system/opennebula-fireedge.service.d/nebula-ha.conf
  - "{{ __fireedge_local_oned }}"
  - "{{ __fireedge_listen_or_exit }}"
  - "{{ __fireedge_upload_space }}"
  - "{{ __fireedge_log_access }}"
  - "{{ __fireedge_user_commands }}"
  - "{{ __fireedge_logins }}"
  - "{{ __fireedge_domain_logins }}"
  - "{{ __fireedge_vm_logs }}"
  - "{{ __fireedge_tenant_views }}"
  - /var/lib/dpkg/info/opennebula-fireedge.list
  - /var/lib/one/.one/sunstone_auth

# Node.js loads these before FireEdge. The first three are needed with or without workarounds.
__fireedge_local_oned: /usr/local/lib/nebula-ha/local_oned.js
__fireedge_listen_or_exit: /usr/local/lib/nebula-ha/listen_or_exit.js
__fireedge_upload_space: /usr/local/lib/nebula-ha/upload_space.js
__fireedge_logins: /usr/local/lib/nebula-ha/shared_logins.js
__fireedge_vm_logs: /usr/local/lib/nebula-ha/vm_logs.js
__fireedge_log_access: /usr/local/lib/nebula-ha/log_access.js
__fireedge_user_commands: /usr/local/lib/nebula-ha/user_commands.js
__fireedge_domain_logins: /usr/local/lib/nebula-ha/domain_logins.js
__fireedge_tenant_views: /usr/local/lib/nebula-ha/tenant_views.js
__fireedge_preloads: >-
  {{ [__fireedge_local_oned, __fireedge_listen_or_exit, __fireedge_upload_space]
  + ([__fireedge_logins] if 'fireedge_sessions' | nebula.ha.works_around else [])
  + ([__fireedge_log_access] if 'log_access' | nebula.ha.works_around else [])
  + ([__fireedge_user_commands] if 'fireedge_commands' | nebula.ha.works_around else [])
  + ([__fireedge_domain_logins] if 'one_ldap' | nebula.ha.setting else [])
  + ([__fireedge_tenant_views] if fireedge_adjust_views | bool else [])
  + ([__fireedge_vm_logs] if 'vm_logs' | nebula.ha.works_around else []) }}

# Uploaded files stay here until OpenNebula has copied them. The uploads role mounts the directory on the front-ends under the same path. By
# default, datastores accept images from below /var/tmp.
__fireedge_uploads: "/var/tmp/sunstone/{{ inventory_hostname }}"
__fireedge_files:
  /etc/systemd/system/opennebula-guacd.service.d/nebula-ha.conf: "{{ lookup('nebula.ha.template', 'guacd.conf.j2') }}"
  /usr/local/lib/nebula-ha/local_oned.js: "{{ lookup('ansible.builtin.file', 'local_oned.js') }}\n"
  /usr/local/lib/nebula-ha/listen_or_exit.js: "{{ lookup('ansible.builtin.file', 'listen_or_exit.js') }}\n"
  /usr/local/lib/nebula-ha/upload_space.js: "{{ lookup('ansible.builtin.file', 'upload_space.js') }}\n"
  /usr/local/lib/nebula-ha/shared_logins.js: "{{ lookup('ansible.builtin.file', 'shared_logins.js') }}\n"
  /usr/local/lib/nebula-ha/log_access.js: "{{ lookup('ansible.builtin.file', 'log_access.js') }}\n"
  /usr/local/lib/nebula-ha/user_commands.js: "{{ lookup('ansible.builtin.file', 'user_commands.js') }}\n"
  /usr/local/lib/nebula-ha/domain_logins.js: "{{ lookup('ansible.builtin.file', 'domain_logins.js') }}\n"
  /usr/local/lib/nebula-ha/tenant_views.js: "{{ lookup('ansible.builtin.file', 'tenant_views.js') }}\n"
  /usr/local/lib/nebula-ha/vm_logs.js: "{{ lookup('ansible.builtin.file', 'vm_logs.js') }}\n"
  /etc/systemd/system/opennebula-fireedge.service.d/nebula-ha.conf: "{{ lookup('nebula.ha.template', 'unit.conf.j2') }}"
  /etc/tmpfiles.d/nebula-uploads.conf: "{{ lookup('nebula.ha.template', 'nebula-uploads.conf.j2') }}"

__fireedge_settings:
  host: "{{ fireedge_address }}"
  port: "{{ fireedge_port | int }}"
  one_xmlrpc: "{{ fireedge_xmlrpc }}"
  oneflow_server: "{{ fireedge_oneflow }}"
