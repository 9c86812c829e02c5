---
- name: Read the host's MAC addresses and the state of its filter
  nebula.ha.vm_filter_info:
    addresses: >-
      {{ [inventory_hostname | nebula.ha.host_address(hostvars), inventory_hostname | nebula.ha.host_address(hostvars, 'storage'),
      inventory_hostname | nebula.ha.host_address(hostvars, 'migration')] }}
    mount_source: "{{ 'one_datastore_source' | nebula.ha.setting }}"
    mount_options: "{{ __vm_filter_volfile_servers }}"
    monitors: "{{ 'one_ceph_monitors' | nebula.ha.setting }}"
  register: __vm_filter_info
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: End the role on hosts that run no part of the filter
  ansible.builtin.meta: end_role
  when: not (__vm_filter_is_node or __vm_filter_is_frontend)
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

# Before any node is registered, after which a new zone would pass for an existing one.
- name: Choose the zone's isolation
  nebula.ha.zone_isolation:
    host: "{{ __vm_filter_frontend | nebula.ha.host_address(hostvars) }}"
    port: "{{ 'one_rpc_port' | nebula.ha.setting }}"
    choice: "{{ __vm_filter_choice if __vm_filter_choice is boolean else omit }}"
    nodes: >-
      {{ 'nodes' | nebula.ha.staying | map('extract', hostvars) | map(attribute='__vm_filter_info.enforces', default='unknown') }}
    restoring: "{{ restore_cloud | default(false) | bool }}"
    config: "{{ __vm_filter_config }}"
  delegate_to: "{{ __vm_filter_frontend }}"
  run_once: true
  any_errors_fatal: true
  register: __vm_filter_zone
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

# Once, because each access to hostvars collects all variables of a host.
- name: Collect the hosts' MAC addresses
  ansible.builtin.set_fact:
    __vm_filter_macs: >-
      {{ dict(__vm_filter_hosts | zip(__vm_filter_hosts | map('extract', hostvars) | map(attribute='__vm_filter_info.macs', default=[]))
      | selectattr('1')) }}
  run_once: true
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Filter the VMs' traffic
  ansible.builtin.include_tasks: filter.yml
  when: __vm_filter_zone.enforces != 'off'
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Stop filtering the VMs' traffic
  nebula.ha.service:
    stopped: "{{ __vm_filter_units | list }}"
  when: __vm_filter_zone.enforces == 'off'
  tags: [service]

# This applies new settings and repairs rules that were flushed or edited. It also deletes those that hooks loaded while the unit was down.
- name: Update the VMs' rules
  ansible.builtin.command:
    cmd: "{{ __vm_filter_program }} load"
    removes: "{{ __vm_filter_program }}"
  register: __vm_filter_loaded
  changed_when: __vm_filter_loaded.stdout == 'changed'
  when: __vm_filter_is_node and not ansible_check_mode and 'configure' not in ansible_skip_tags
  tags: [service]
