---
argument_specs:
  main:
    short_description: Report the cloud's health and the next steps
    description:
      - Probes every host and fails if the cloud is unhealthy. An unreachable host is listed in the report.
    options:
      health_stage:
        description: >-
          C(check) prints the report and fails if the cloud is unhealthy, C(report) only writes C(health_report), and C(plan)
          shows what nebula.ha.recover would repair.
        type: str
        default: check
        choices:
          - check
          - report
          - plan
      health_failures:
        description: Messages about declared resources that failed earlier in the run. They follow the report, and fail the run.
        type: list
        elements: str
        default: []
      health_servers:
        description: >-
          Name and endpoint of the servers that the zone should have. Defaults to the hosts of the group C(frontends) with C(one_rpc_port).
        type: list
        elements: dict
      health_address:
        description: Address on which this host's services listen. Defaults to the cloud's C(one_address).
        type: str
      health_port:
        description: Port of oned. Defaults to the cloud's C(one_rpc_port).
        type: int
      health_agent_port:
        description: Port of the front-ends' health agents. 0 skips the agents. Defaults to C(one_health_port).
        type: int
      health_database:
        description: The name of OpenNebula's database on the front-ends. Defaults to the cloud's C(one_db_name).
        type: str
      health_wait:
        description: Seconds to wait for the zone to become healthy. 0 checks once.
        type: int
        default: 0
      health_attempts:
        description: Number of attempts before the cloud is reported as unhealthy.
        type: int
        default: 1
      health_settle_s:
        description: >-
          Seconds for which the checks are repeated after the last attempt, while all hosts respond and a problem may end by itself.
        type: int
        default: 0
      health_tolerated:
        description: Problem codes that are reported without failing the run.
        type: list
        elements: str
        default: []
        version_added: 0.10.0
      health_timeout_s:
        description: Timeout in seconds for each probe. The login gets three times as long.
        type: int
        default: 10
      health_format:
        description: Output format, C(table) or C(json).
        type: str
        default: table
        choices:
          - table
          - json
      health_report:
        description: >-
          Report file on the controller, ending in C(.html) (self-contained page), C(.svg) (diagram) or C(.json). If empty, none is written.
        type: str
        default: ''
      health_cloud:
        description: >-
          The cloud-wide settings that the checks use (name, virtual IP, DNS name, ports, shared storage and VM failover mode). Defaults to
          the values of the cloud-wide variables and C(vm_failover_mode).
        type: dict
      health_leaving:
        description: Hosts that are being removed and are not evaluated. Defaults to the cloud's C(one_leaving).
        type: list
        elements: str
      health_balancer_socket:
        description: Socket of HAProxy's runtime interface on a balancer.
        type: str
        default: /run/haproxy/admin.sock
      health_balancer_certificate:
        description: File of the certificate on a balancer.
        type: str
        default: /etc/haproxy/one.pem
      health_memcached_port:
        description: Port of memcached on a cache. Defaults to the cloud's C(one_memcached_port).
        type: int
      health_console_port:
        description: Port of Sunstone's console proxy on the web hosts. 0 skips the console probe, also for FireEdge.
        type: int
        default: 29876
      health_sunstone_port:
        description: Port of the web interface on the web hosts. Defaults to the cloud's C(one_sunstone_port).
        type: int
      health_loopback_cache_port:
        description: The web hosts' loopback port for memcached.
        type: int
        default: 11211
      health_loopback_oned_port:
        description: The web hosts' loopback port for oned.
        type: int
        default: 12633
      health_storage_sentinel:
        description: Name of the sentinel file that identifies the shared storage's owner.
        type: str
        default: .nebula-share
      health_storage_owner:
        description: >-
          Expected contents of the sentinel file. Defaults to C(one_zone_name) and C(one_subnet), as in C(OpenNebula in 192.0.2.0/24).
        type: str
      health_ceph:
        description: >-
          The Ceph cluster that front-ends and nodes use, with C(conf), C(user) and C(pool). Empty means none. Defaults to the cluster of
          C(one_ceph_monitors) or of the group C(ceph_hosts).
        type: dict
      health_ca_certificate:
        description: >-
          Certificate (PEM) that the login check trusts in addition to the system's trust store. Defaults to the contents of
          C(one_certificate), or else C(one_ca_certificate).
        type: str
