---
__vm_failover_directory: /usr/local/lib/nebula-ha/vm-failover
__vm_failover_command: /usr/local/bin/nebula-vm-failover
__vm_failover_config: /etc/nebula-ha/vm-failover.json
__vm_failover_unit: nebula-vm-failover.service
__vm_failover_guard: nebula-vm-guard.service
__vm_failover_agent: nebula-vm-agent.service
# The health agent creates this file while the front-end is the leader.
__vm_failover_leader_marker: /run/nebula-health-agent/leads
# The agent must not abort a migration for which the inventory gives maintain more time.
__vm_failover_migration:
  pause_ms: "{{ 'one_migration_pause_ms' | nebula.ha.setting }}"
  stall_s: "{{ ['one_migration_stall_s' | nebula.ha.setting | int, maintain_migration_stall_s | default(0) | int] | max }}"
__vm_failover_networks: "{{ hostvars | nebula.ha.cloud_networks }}"
__vm_failover_health_port: "{{ 'one_health_port' | nebula.ha.setting }}"

# YAML reads on and off as yes and no.
__vm_failover_mode: >-
  {{ {'on': 'act', 'true': 'act', 'yes': 'act', 'off': 'ignore', 'false': 'ignore', 'no': 'ignore'}[__vm_failover_keyword]
  | default(__vm_failover_keyword) }}
__vm_failover_keyword: "{{ vm_failover_mode | string | lower }}"
__vm_failover_others: "{{ vm_failover_frontends | reject('equalto', inventory_hostname) | list }}"
__vm_failover_is_frontend: "{{ inventory_hostname in vm_failover_frontends }}"
# Front-ends run the HA manager. Nodes run the agent, and the guard if they can be blocklisted in Ceph.
__vm_failover_runs_manager: "{{ __vm_failover_is_frontend and __vm_failover_mode != 'ignore' and vm_failover_nodes | length > 0 }}"
__vm_failover_runs_agent: "{{ inventory_hostname in vm_failover_nodes and __vm_failover_mode != 'ignore' }}"
__vm_failover_watchdog: "{{ vm_failover_watchdog | bool and __vm_failover_mode == 'act' and vm_failover_shared_storage | bool }}"
__vm_failover_runs_guard: "{{ inventory_hostname in vm_failover_nodes and __vm_failover_mode == 'act' and vm_failover_ceph | length > 0 }}"
__vm_failover_removes_stale_domains: "{{ 'stale_domains' | nebula.ha.works_around }}"
__vm_failover_relieves: "{{ vm_failover_gray_failures | bool and __vm_failover_mode == 'act' }}"
# What the measures against gray failures stop on this host: only services that other hosts can take over.
__vm_failover_relief_units:
  edge: >-
    {{ ['keepalived.service'] * (inventory_hostname in __vm_failover_balancers and __vm_failover_balancers | length > 1)
    + ['nebula-gateway-vrrp.service'] * (__vm_failover_is_frontend and __vm_failover_others | length > 0) }}
  zone: >-
    {{ ['opennebula.service'] * (__vm_failover_is_frontend and __vm_failover_others | length > 1)
    + ['opennebula-fireedge.service', 'opennebula-sunstone.service']
    * (inventory_hostname in __one_web_hosts and __one_web_hosts | length > 1) }}
  monitor: >-
    {{ ['ceph-mon@' ~ inventory_hostname ~ '.service', 'ceph-mds@' ~ inventory_hostname ~ '.service']
    * (inventory_hostname in __vm_failover_monitors and __vm_failover_monitors | length > 2) }}
__vm_failover_balancers: "{{ 'balancers' | nebula.ha.staying }}"
__vm_failover_monitors: "{{ (inventory_hostname | nebula.ha.ceph_layout).monitors if __one_own_ceph else {} }}"
__vm_failover_started: >-
  {{ ([__vm_failover_agent] if __vm_failover_runs_agent else []) + ([__vm_failover_unit] if __vm_failover_runs_manager else [])
  + ([__vm_failover_guard] if __vm_failover_runs_guard else []) }}
__vm_failover_units: >-
  {{ dict(__vm_failover_started
  | product([{'at_once': true, 'restart': [__vm_failover_config] + __vm_failover_code | list + __vm_failover_files | list}]))
  | combine({'nebula-relief.path': {}} if __vm_failover_runs_agent else {}) }}
__vm_failover_bmcs: >-
  {{ dict(vm_failover_nodes | zip(vm_failover_nodes | map('nebula.ha.host_variable', hostvars, 'vm_failover_bmc', {}))) }}

__vm_failover_code: >-
  {{ lookup('nebula.ha.program', 'vm_failover', directory=__vm_failover_directory,
  launchers={__vm_failover_directory ~ '/__main__.py': 'cli'}) }}

# A mapping, so that listing the paths renders no template.
__vm_failover_files:
  /usr/local/bin/nebula-vm-failover: "{{ lookup('nebula.ha.template', 'nebula-vm-failover.j2') }}"
  /etc/systemd/system/nebula-vm-failover.service: "{{ lookup('nebula.ha.template', 'nebula-vm-failover.service.j2') }}"
  /etc/systemd/system/nebula-vm-guard.service: "{{ lookup('nebula.ha.template', 'nebula-vm-guard.service.j2') }}"
  /etc/systemd/system/nebula-vm-agent.service: "{{ lookup('nebula.ha.template', 'nebula-vm-agent.service.j2') }}"
  /etc/systemd/system/nebula-relief.path: "{{ lookup('nebula.ha.template', 'nebula-relief.path.j2') }}"
  /etc/systemd/system/nebula-relief.service: "{{ lookup('nebula.ha.template', 'nebula-relief.service.j2') }}"
  /etc/ssh/ssh_config.d/nebula-vm-failover.conf: "{{ lookup('nebula.ha.template', 'ssh.conf.j2') }}"
  /etc/sysctl.d/90-nebula-ha-ping.conf: "{{ lookup('nebula.ha.template', 'ping.conf.j2') }}"

# The file contains the BMC passwords.
__vm_failover_config_file:
  content: "{{ lookup('nebula.ha.template', 'vm-failover.json.j2') }}"
  group: oneadmin
  mode: "0640"
