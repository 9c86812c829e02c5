---
argument_specs:
  main:
    short_description: Install OpenNebula on the front-ends and join them into one Raft zone
    description:
      - Must run on all front-ends in one play, so that they can form the zone together.
    options:
      frontend_hosts:
        description: The front-ends in rank order. The first creates the zone, and each rank gets a different election timeout.
        type: list
        elements: str
        default: !unsafe "{{ groups['frontends'] }}"
      frontend_rank:
        description: Rank of this front-end, from 0.
        type: int
        default: !unsafe "{{ frontend_hosts.index(inventory_hostname) }}"
      frontend_address:
        description: Address by which the other servers reach this one.
        type: str
        default: !unsafe "{{ 'one_address' | nebula.ha.setting }}"
      frontend_port:
        description: Port of oned.
        type: int
        default: !unsafe "{{ 'one_rpc_port' | nebula.ha.setting }}"
      frontend_listen_address:
        description: >-
          Listen address of oned. On a host that is also a load balancer, oned must not bind the virtual IP, where HAProxy uses the same
          port.
        type: str
        default: !unsafe >-
          {{ frontend_address if inventory_hostname in 'balancers' | nebula.ha.staying else '0.0.0.0' }}
      frontend_connections:
        description: Maximum number of concurrent connections to oned, and the size of its listen backlog.
        type: int
        default: !unsafe "{{ 'one_rpc_connections' | nebula.ha.setting }}"
      frontend_endpoint:
        description: This server's endpoint in the zone's server list.
        type: str
        default: !unsafe "http://{{ frontend_address }}:{{ frontend_port }}/RPC2"
      frontend_zone_name:
        description: Name of the zone.
        type: str
        default: !unsafe "{{ 'one_zone_name' | nebula.ha.setting }}"
      frontend_zone_endpoint:
        description: >-
          Endpoint that the zone advertises to users and web hosts (C(onezone show), C(onezone set)). Defaults to the load balancers, or
          else the first front-end. If empty, it is left unchanged. OpenNebula's default, localhost, works only on a front-end.
        type: str
        default: !unsafe >-
          {{ 'http://' ~ frontend_hosts[0] | nebula.ha.host_address(hostvars) ~ ':' ~ frontend_port ~ '/RPC2'
          if not 'balancers' | nebula.ha.staying else 'https://'
          ~ (('one_service_name' | nebula.ha.setting if 'one_certificate' | nebula.ha.setting else '')
          or 'one_floating_address' | nebula.ha.setting or ('balancers' | nebula.ha.staying)[0] | nebula.ha.host_address(hostvars))
          ~ ':' ~ 'one_api_port' | nebula.ha.setting ~ '/RPC2' }}
      frontend_onegate_endpoint:
        description: OneGate URL given to VMs, which the load balancers route to the leader. If empty, VMs get no URL.
        type: str
        default: !unsafe >-
          {{ '' if not 'balancers' | nebula.ha.staying else 'http://'
          ~ ('one_floating_address' | nebula.ha.setting or ('balancers' | nebula.ha.staying)[0] | nebula.ha.host_address(hostvars))
          ~ ':' ~ 'one_gate_port' | nebula.ha.setting }}
      frontend_monitoring_interval_s:
        description: >-
          Seconds without monitoring data after which the leader restarts a node's probes. Nodes take this long to report to a new leader.
          Half of OpenNebula's default of 180 allows a second attempt within 5 minutes.
        type: int
        default: 90
      frontend_oneadmin_password:
        description: Password of oneadmin, from the vault.
        type: str
        no_log: true
        default: !unsafe "{{ one_oneadmin_password }}"
      frontend_db_password:
        description: Password of the database user, from the vault.
        type: str
        no_log: true
        default: !unsafe "{{ one_db_password }}"
      frontend_db_name:
        description: Name of the database.
        type: str
        default: !unsafe "{{ 'one_db_name' | nebula.ha.setting }}"
      frontend_db_user:
        description: User of the database.
        type: str
        default: !unsafe "{{ 'one_db_user' | nebula.ha.setting }}"
      frontend_db_connections:
        description: Number of database connections that oned keeps open.
        type: int
        default: !unsafe "{{ 'one_db_connections' | nebula.ha.setting }}"
      frontend_timers:
        description: >-
          Timers for this server's rank, from the timing profile (C(one_timing)) and its overrides. The RAFT section is always written in
          full, because oned's built-in defaults differ from those in the shipped file.
        type: dict
        default: !unsafe >-
          {{ 'one_timing' | nebula.ha.setting | nebula.ha.raft_timers(frontend_rank,
          {'election_timeout_ms': 'one_election_timeout_ms' | nebula.ha.setting,
          'election_timeout_step_ms': 'one_election_timeout_step_ms' | nebula.ha.setting,
          'broadcast_timeout_ms': 'one_broadcast_timeout_ms' | nebula.ha.setting,
          'xmlrpc_timeout_ms': 'one_xmlrpc_timeout_ms' | nebula.ha.setting}) }}
      frontend_election_timeout_ms:
        description: Milliseconds without a heartbeat after which this server starts an election. Must differ between servers.
        type: int
        default: !unsafe "{{ frontend_timers.election_timeout_ms }}"
      frontend_broadcast_timeout_ms:
        description: Milliseconds between two heartbeats of the leader.
        type: int
        default: !unsafe "{{ frontend_timers.broadcast_timeout_ms }}"
      frontend_xmlrpc_timeout_ms:
        description: Timeout in milliseconds for calls between servers.
        type: int
        default: !unsafe "{{ frontend_timers.xmlrpc_timeout_ms }}"
      frontend_log_retention:
        description: Number of records to keep in the Raft log.
        type: int
        default: !unsafe "{{ 'one_log_retention' | nebula.ha.setting }}"
      frontend_limit_purge:
        description: Maximum number of records deleted by one log purge.
        type: int
        default: !unsafe "{{ 'one_limit_purge' | nebula.ha.setting }}"
      frontend_log_purge_timeout:
        description: Seconds between two purges of the log.
        type: int
        default: !unsafe "{{ 'one_log_purge_timeout' | nebula.ha.setting }}"
      frontend_restrict_vlan_trunks:
        description: >-
          Whether only administrators may set VLAN_TAGGED_ID on a VM's NIC. 6.10 does not restrict it by default, which lets any user reach
          every VLAN of an Open vSwitch trunk. 7.0 and later restrict it by default (https://github.com/OpenNebula/one/commit/cee0b7a75d).
        type: bool
        default: true
      frontend_driver_nice:
        description: Nice value of OpenNebula's drivers, from 0 to 19. With OpenNebula's 19, logins and oned's start fail on a busy host.
        type: int
        default: 0
      frontend_stop_timeout_s:
        description: Seconds after which systemd kills an oned that does not stop.
        type: int
        default: 15
      frontend_health_timeout_s:
        description: >-
          Seconds to wait for the zone to become healthy after a change. The first leader needs a 15 s warm-up plus an election.
        type: int
        default: 120
      frontend_missing:
        description: Unreachable front-ends that the run may proceed without. nebula.ha.site sets none.
        type: list
        elements: str
        default: []
      frontend_survivor:
        description: The front-end from which to recover the zone after a permanent loss of quorum. Set by nebula.ha.recover.
        type: str
        default: ""
      frontend_replace_databases:
        description: Hosts whose database is replaced with the zone's regardless of its contents. A dump is kept.
        type: list
        elements: str
        default: []
      frontend_forget:
        description: Names of servers to remove from the zone, whether or not their hosts still exist. Set by nebula.ha.remove.
        type: list
        elements: str
        default: !unsafe "{{ 'one_leaving' | nebula.ha.setting }}"
  variables:
    short_description: Further variables, which are not validated when the role starts
    description:
      - Their defaults need facts or the OpenNebula release, which not every run has. Preflight validates them.
    options:
      frontend_packages:
        description: Packages to install.
        type: list
        elements: str
        default: !unsafe "{{ 'frontend_packages' | nebula.ha.of_series }}"
