---
# These tasks never fail. An unreachable or unresponsive host is listed in the report instead.
- name: Read the host's state
  nebula.ha.machine_info:
    timeout: "{{ health_timeout_s }}"
    settings: "{{ health_cloud }}"
    # Front-ends and nodes must resolve node names to deploy or migrate VMs.
    names: >-
      {{ groups['nodes'] | default([]) | difference(health_leaving)
      if inventory_hostname in groups['frontends'] + groups['nodes'] | default([]) else [] }}
    balancer: "{{ __health_balancer if inventory_hostname in groups['balancers'] | default([]) else omit }}"
    cache: "{{ __health_cache if inventory_hostname in groups['caches'] | default([]) else omit }}"
    sunstone: "{{ __health_sunstone if inventory_hostname in groups['sunstones'] | default([]) else omit }}"
    frontend: "{{ __health_frontend if inventory_hostname in groups['frontends'] else omit }}"
    node: "{{ {} if inventory_hostname in groups['nodes'] | default([]) else omit }}"
    share: >-
      {{ __health_share if health_cloud.share and inventory_hostname in groups['frontends'] + groups['nodes'] | default([]) else omit }}
    ceph: "{{ health_ceph if health_ceph and inventory_hostname in groups['frontends'] + groups['nodes'] | default([]) else omit }}"
    ceph_cluster: "{{ __health_ceph_cluster if inventory_hostname in 'ceph_hosts' | nebula.ha.staying else omit }}"
  register: __health_machine
  failed_when: false
  ignore_unreachable: true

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
  when:
    - inventory_hostname in groups['frontends']
    - not __health_machine.unreachable | default(false)

- name: Evaluate the cloud's health
  ansible.builtin.set_fact:
    __health_result: "{{ health_cloud | nebula.ha.cloud_health(groups, hostvars, leaving=health_leaving) }}"
  run_once: true
