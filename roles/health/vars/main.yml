---
# The machine_info options for this host, and those for each component.
__health_probes:
  timeout: "{{ health_timeout_s }}"
  settings: "{{ health_cloud }}"
  # Front-ends and nodes must resolve node names to deploy or migrate VMs.
  names: >-
    {{ groups['nodes'] | default([]) | reject('in', health_leaving) | list
    if 'frontends' in group_names or 'nodes' in group_names else [] }}
  balancer: "{{ __health_balancer if 'balancers' in group_names else none }}"
  cache: "{{ __health_cache if 'caches' in group_names else none }}"
  sunstone: "{{ __health_sunstone if 'one_web_hosts' in group_names else none }}"
  frontend: "{{ __health_frontend if 'frontends' in group_names else none }}"
  node: "{{ {} if 'nodes' in group_names else none }}"
  share: "{{ __health_shared_storage if ('frontends' in group_names or 'nodes' in group_names) and health_cloud.share else none }}"
  ceph: "{{ health_ceph if ('frontends' in group_names or 'nodes' in group_names) and health_ceph else none }}"
  ceph_cluster: "{{ __health_ceph_cluster if inventory_hostname in 'ceph_hosts' | nebula.ha.staying else none }}"
  monitoring: "{{ __health_monitoring if __one_exporters else none }}"
  backup: "{{ {} if __one_backups and inventory_hostname in 'frontends' | nebula.ha.staying else none }}"

__health_balancer:
  socket: "{{ health_balancer_socket }}"
  certificate: "{{ health_balancer_certificate }}"
  acme_status: "{{ '/run/nebula-acme/status.json' if 'one_acme_directory' | nebula.ha.setting else '' }}"
  units: "{{ ['keepalived'] if health_cloud.floating_address else [] }}"

__health_cache:
  address: "{{ health_address }}"
  port: "{{ health_memcached_port }}"

__health_sunstone:
  address: "{{ health_address }}"
  port: "{{ health_sunstone_port }}"
  console_port: "{{ health_console_port }}"
  cache_port: "{{ health_loopback_cache_port if groups['caches'] | default([]) else 0 }}"
  oned_port: "{{ health_loopback_oned_port }}"

__health_frontend:
  address: "{{ health_address }}"
  port: "{{ health_port }}"
  services: "{{ 'leader_services' | nebula.ha.of_series(every=true) | map('combine', {'address': health_address}) }}"
  login: "{{ __health_login if __health_balancers and __one_web_hosts else none }}"

# The login check connects to the load balancers' address with the name on the certificate, as users do. With ACME, only the
# address gets the certificate of the cloud's CA; the ACME issuer's root may be unknown here.
__health_balancers: "{{ groups['balancers'] | default([]) | reject('in', health_leaving) | list }}"
__health_login_address: "{{ health_cloud.floating_address or __health_balancers | first | nebula.ha.host_address(hostvars) }}"
__health_login:
  address: "{{ __health_login_address }}"
  port: "{{ health_cloud.web_port }}"
  name: "{{ ('' if 'one_acme_directory' | nebula.ha.setting else health_cloud.service_name) or __health_login_address }}"
  ca: "{{ health_ca_certificate }}"
__health_session_hosts: >-
  {{ __one_web_hosts | reject('in', health_leaving) | sort
  if groups['caches'] | default([]) and 'fireedge_sessions' | nebula.ha.works_around else [] }}

__health_ceph_cluster:
  monitors: "{{ (inventory_hostname | nebula.ha.ceph_layout).monitors | list }}"
__health_monitoring:
  address: "{{ health_address }}"
  servers: "{{ inventory_hostname in groups['frontends'] and 'one_monitoring' | nebula.ha.setting }}"
__health_shared_storage:
  sentinel: "{{ health_storage_sentinel }}"
  belongs_to: "{{ health_storage_owner }}"

# In check mode before the first deployment or an adoption, the cloud's services are missing, which is not an error.
__health_undeployed: "{{ ansible_check_mode and (__health_result.bare or 'nebula_adopting' in groups) }}"
# A run that has left hosts out has succeeded if their absence explains all problems.
__health_only_absence: "{{ __one_absent | length > 0 and __health_result | nebula.ha.explained_by_absence(__one_absent) }}"
__health_only_tolerated: >-
  {{ health_tolerated | length > 0 and __health_result.problems | rejectattr('severity', 'eq', 'advice') | map(attribute='code')
  | list is subset health_tolerated }}
__health_retry: "{{ not (__health_result.healthy or __health_undeployed or __health_only_absence or __health_only_tolerated) }}"

# The site's own Prometheus has its own receivers.
__health_has_alerts: >-
  {{ true if 'one_prometheus_servers' | nebula.ha.setting or ('one_monitoring' | nebula.ha.setting
  and ('one_alert_email' | nebula.ha.setting or 'one_alert_webhook' | nebula.ha.setting)) else false }}
