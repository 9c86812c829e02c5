---
# These tasks never fail. An unreachable or unresponsive host is listed in the report instead.
- name: Read the host's state
  nebula.ha.machine_info:
    timeout: "{{ __health_probes.timeout }}"
    settings: "{{ __health_probes.settings }}"
    names: "{{ __health_probes.names }}"
    balancer: "{{ __health_probes.balancer }}"
    cache: "{{ __health_probes.cache }}"
    sunstone: "{{ __health_probes.sunstone }}"
    frontend: "{{ __health_probes.frontend }}"
    node: "{{ __health_probes.node }}"
    share: "{{ __health_probes.share }}"
    ceph: "{{ __health_probes.ceph }}"
    ceph_cluster: "{{ __health_probes.ceph_cluster }}"
    monitoring: "{{ __health_probes.monitoring }}"
    backup: "{{ __health_probes.backup }}"
  register: __health_machine
  failed_when: false
  ignore_unreachable: true
  any_errors_fatal: false

# Every front-end polls all servers, because an isolated one sees only a few. The result with the most responses is used.
- name: Query the zone's status on all front-ends
  nebula.ha.zone_health:
    host: "{{ health_address }}"
    port: "{{ health_port }}"
    servers: "{{ health_servers }}"
    agent_port: "{{ health_agent_port }}"
    database: "{{ health_database }}"
    wait: "{{ health_wait }}"
  register: __health_zone
  failed_when: false
  ignore_unreachable: true
  any_errors_fatal: false
  when:
    - inventory_hostname in groups['frontends']
    - not __health_machine.unreachable | default(false)

- name: Evaluate the cloud's health
  ansible.builtin.set_fact:
    __health_result: "{{ health_cloud | nebula.ha.cloud_health(groups, hostvars, leaving=health_leaving, absent=__one_absent) }}"
  run_once: true
