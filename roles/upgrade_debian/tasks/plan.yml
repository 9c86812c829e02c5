---
- name: Read the host's release and record
  nebula.ha.debian_upgrade:
  register: __upgrade_debian_state
  ignore_unreachable: true
  any_errors_fatal: false

- name: Find the leader
  nebula.ha.zone_health:
    host: "{{ 'one_address' | nebula.ha.setting }}"
    port: "{{ 'one_rpc_port' | nebula.ha.setting }}"
    servers: "{{ 'frontends' | nebula.ha.staying | nebula.ha.zone_endpoints(hostvars, 'one_rpc_port' | nebula.ha.setting) }}"
  register: __upgrade_debian_zone
  failed_when: false # each turn waits for the zone
  when: "'frontends' in group_names and __upgrade_debian_state.opennebula | default('') | length > 0"

- name: List the work that is left
  ansible.builtin.set_fact:
    __upgrade_debian_plan: >-
      {{ dict(ansible_play_hosts_all | zip(__upgrade_debian_hosts | map(attribute='__upgrade_debian_state', default={})))
      | nebula.ha.debian_plan(upgrade_debian, frontends=groups['frontends'], ceph_hosts=__upgrade_debian_ceph_hosts,
      version='one_version' | nebula.ha.setting,
      leader=__upgrade_debian_hosts | map(attribute='__upgrade_debian_zone.leader.name', default='') | select | first | default('')) }}
  run_once: true
