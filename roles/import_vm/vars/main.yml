---
__import_vm_source: "{{ import_vm_source | default('', true) | string | trim }}"
__import_vm_frontends: "{{ 'frontends' | nebula.ha.staying }}"
__import_vm_holders: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__import_vm_readable.rc', 'defined')
  | selectattr('__import_vm_readable.rc', 'eq', 0) | map(attribute='inventory_hostname') | list }}
__import_vm_program: "{{ __import_vm_scratch.path if ansible_check_mode else '/usr/local/lib/nebula-ha/vm_import' }}"
__import_vm_files: >-
  {{ lookup('nebula.ha.program', 'vm_import', directory=__import_vm_program, launchers={__import_vm_program ~ '/__main__.py': 'cli'}) }}
__import_vm_endpoints: >-
  {{ dict(__import_vm_frontends | zip(__import_vm_frontends | map('nebula.ha.host_address', hostvars)
  | map('regex_replace', '^(.+)$', 'http://\1:' ~ 'one_rpc_port' | nebula.ha.setting ~ '/RPC2'))) }}
# The program validates these values.
__import_vm_request:
  source: "{{ __import_vm_source }}"
  name: "{{ import_vm_name }}"
  networks: "{{ import_vm_networks }}"
  keep_mac: "{{ import_vm_keep_mac }}"
  owner: "{{ import_vm_owner }}"
  group: "{{ import_vm_group }}"
  datastore: "{{ import_vm_datastore }}"
  cpus: "{{ import_vm_cpus }}"
  memory_mb: "{{ import_vm_memory_mb }}"
  firmware: "{{ import_vm_firmware }}"
  disk_bus: "{{ import_vm_disk_bus }}"
  format: "{{ import_vm_format }}"
  start: "{{ import_vm_start }}"
  select: "{{ import_vm_select }}"
  scratch_dir: "{{ import_vm_scratch_dir }}"
__import_vm_command:
  - /usr/bin/python3
  - -B
  - "{{ __import_vm_program }}"
  - "{{ inventory_hostname }}"
  - "{{ __import_vm_endpoints | to_json }}"
  - "{{ __import_vm_request | to_json }}"
