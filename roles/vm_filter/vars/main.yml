---
__vm_filter_choice: "{{ 'one_vm_isolation' | nebula.ha.setting }}"
__vm_filter_is_node: "{{ inventory_hostname in 'nodes' | nebula.ha.staying }}"
__vm_filter_is_frontend: "{{ inventory_hostname in 'frontends' | nebula.ha.staying }}"
__vm_filter_frontend: >-
  {{ ('frontends' | nebula.ha.staying | select('in', ansible_play_hosts) | list + 'frontends' | nebula.ha.staying)
  | reject('in', __one_absent) | first }}
__vm_filter_program: /usr/local/sbin/nebula-vm-filter
__vm_filter_directory: /usr/local/lib/nebula-ha/vm-filter

__vm_filter_hosts: >-
  {{ ['frontends', 'one_web_hosts', 'balancers', 'caches', 'nodes', 'ceph_hosts'] | map('nebula.ha.staying') | flatten | unique }}
__vm_filter_addresses: >-
  {{ __vm_filter_hosts | map('nebula.ha.host_address', hostvars) | list
  + __vm_filter_hosts | map('nebula.ha.host_address', hostvars, 'storage') | list
  + __vm_filter_hosts | map('nebula.ha.host_address', hostvars, 'migration') | list
  + ['one_virtual_ip' | nebula.ha.setting] }}
__vm_filter_storage: >-
  {{ ['one_datastore_source', 'one_datastore_options', 'one_ceph_monitors'] | map('nebula.ha.setting') | flatten | join(' ') }}
# The other mount options may hold a secret, which a module would log.
__vm_filter_volfile_servers: "{{ 'one_datastore_options' | nebula.ha.setting | regex_findall('volfile-servers?=[^,]+') | join(',') }}"
__vm_filter_ipv4: '(?<![\w./-])(?:\d{1,3}\.){3}\d{1,3}(?![\w.-])'
__vm_filter_config:
  cloud: "{{ __vm_filter_addresses | select | unique | sort }}"
  trusted: "{{ 'one_trusted_sources' | nebula.ha.setting }}"
  storage: "{{ __vm_filter_storage | regex_findall(__vm_filter_ipv4) | unique }}"
  exempt_networks: "{{ [vm_filter_exempt_networks] | flatten | join(',') | split(',') | map('trim') | select | list }}"
  exempt_vms: "{{ [vm_filter_exempt_vms] | flatten | join(',') | split(',') | map('trim') | select | list }}"
# A host that this run leaves out keeps its MAC addresses.
__vm_filter_node_config:
  storage: "{{ (__vm_filter_config.storage + __vm_filter_info.storage) | unique }}"
  mode: "{{ __vm_filter_zone.enforces }}"
  macs: "{{ dict((__vm_filter_info.known_macs | combine(__vm_filter_macs)).items() | selectattr('0', 'in', __vm_filter_hosts)) }}"

# The program comes last, because the hooks call it as soon as it exists.
__vm_filter_node_files: >-
  {{ {'/etc/nebula-ha/vm-filter.json': __vm_filter_config | combine(__vm_filter_node_config) | to_nice_json ~ __vm_filter_newline,
  '/etc/sudoers.d/nebula-ha-vm-filter': {'content': lookup('nebula.ha.template', 'sudoers.j2'), 'mode': '0440'},
  '/etc/systemd/system/nebula-vm-filter.service': lookup('nebula.ha.template', 'nebula-vm-filter.service.j2'),
  '/etc/systemd/system/nebula-dhcp@.service': lookup('nebula.ha.template', 'nebula-dhcp@.service.j2'),
  '/etc/systemd/system/nftables.service.d/nebula-vm-filter.conf': lookup('nebula.ha.template', 'nftables.service.conf.j2')}
  | combine(lookup('nebula.ha.program', 'vm_filter', directory=__vm_filter_directory, launchers={__vm_filter_program: 'cli'},
  executable=true)) }}
__vm_filter_newline: "\n"

__vm_filter_sync: /usr/local/lib/nebula-ha/vm-filter-sync/nebula-vm-filter-sync
__vm_filter_sync_unit: /etc/systemd/system/nebula-vm-filter-sync.service
__vm_filter_endpoint: "http://{{ 'one_address' | nebula.ha.setting }}:{{ 'one_rpc_port' | nebula.ha.setting }}/RPC2"
__vm_filter_frontend_files: >-
  {{ {__vm_filter_sync_unit: lookup('nebula.ha.template', 'nebula-vm-filter-sync.service.j2')}
  | combine(lookup('nebula.ha.program', 'vm_filter', directory=__vm_filter_sync | dirname, launchers={__vm_filter_sync: 'sync'},
  executable=true)) }}
__vm_filter_frontend_units:
  nebula-vm-filter-sync.service:
    restart: ["{{ __vm_filter_sync }}", "{{ __vm_filter_sync_unit }}"]
    at_once: true
__vm_filter_units: >-
  {{ ({'nebula-vm-filter.service': {}} if __vm_filter_is_node else {})
  | combine(__vm_filter_frontend_units if __vm_filter_is_frontend else {}) }}

# A leader copies its drivers to a node whenever it starts to monitor it. Until then the node's copy counts, so both get the hooks.
__vm_filter_drivers: >-
  {{ ['/var/lib/one/remotes/vnm', 'node_scripts' | nebula.ha.of_series ~ '/vnm']
  | product(['bridge', 'fw', '802.1Q', 'vxlan']) | map('join', '/') | list }}
__vm_filter_hook:
  content: "{{ lookup('ansible.builtin.file', 'hook', rstrip=false) }}"
  owner: oneadmin
  group: oneadmin
  mode: "0750"
__vm_filter_hook_directories: "{{ __vm_filter_found.stdout_lines | product(['pre.d', 'post.d', 'clean.d']) | map('join', '/') | list }}"
