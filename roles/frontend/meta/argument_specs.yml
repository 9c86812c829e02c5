---
argument_specs:
  main:
    short_description: Install OpenNebula on the front-ends and join them into one Raft zone
    description:
      - Must run on all front-ends in one play, so that they can form the zone together.
    options:
      frontend_hosts:
        description: >-
          The front-ends in rank order. The first creates the zone, and each rank gets a different election timeout. Defaults to the cloud's
          group C(frontends).
        type: list
        elements: str
      frontend_rank:
        description: Rank of this front-end, from 0. Defaults to its position in O(frontend_hosts).
        type: int
      frontend_address:
        description: Address by which the other servers reach this one. Defaults to the cloud's C(one_address).
        type: str
      frontend_port:
        description: Port of oned. Defaults to the cloud's C(one_rpc_port).
        type: int
      frontend_listen_address:
        description: >-
          Listen address of oned. On a host that is also a load balancer, oned must not bind the virtual IP, where HAProxy uses the same
          port. Defaults to O(frontend_address) on a load balancer, and otherwise all addresses.
        type: str
      frontend_connections:
        description: >-
          Maximum number of concurrent connections to oned, and the size of its listen backlog. Defaults to the cloud's
          C(one_rpc_connections).
        type: int
      frontend_endpoint:
        description: >-
          This server's endpoint in the zone's server list. Defaults to C(http://ADDRESS:PORT/RPC2) with O(frontend_address) and
          O(frontend_port).
        type: str
      frontend_zone_name:
        description: Name of the zone. Defaults to the cloud's C(one_zone_name).
        type: str
      frontend_zone_endpoint:
        description: >-
          Endpoint that the zone advertises to users and web hosts (C(onezone show), C(onezone set)). If empty, it is left unchanged.
          OpenNebula's default, localhost, works only on a front-end. Defaults to the load balancers, or else the first front-end.
        type: str
      frontend_onegate_endpoint:
        description: >-
          OneGate URL given to VMs. If empty, VMs get no URL. Defaults to the load balancers with C(one_gate_port), if there are any.
        type: str
      # Half of OpenNebula's default of 180 allows a second attempt within 5 minutes.
      frontend_monitoring_interval_s:
        description: >-
          Seconds without monitoring data after which the leader restarts a node's probes. Nodes take this long to report to a new leader.
        type: int
        default: 90
      frontend_oneadmin_password:
        description: Password of oneadmin, from the vault. Defaults to the cloud's C(one_oneadmin_password).
        type: str
        no_log: true
      frontend_db_password:
        description: Password of the database user, from the vault. Defaults to the cloud's C(one_db_password).
        type: str
        no_log: true
      frontend_db_name:
        description: Name of the database. Defaults to the cloud's C(one_db_name).
        type: str
      frontend_db_user:
        description: User of the database. Defaults to the cloud's C(one_db_user).
        type: str
      frontend_db_connections:
        description: Number of database connections that oned keeps open. Defaults to the cloud's C(one_db_connections).
        type: int
      # The RAFT section is always written in full, because oned's built-in defaults differ from those in the shipped file.
      frontend_timers:
        description: >-
          Timers for this server's rank. Defaults to the timing profile (C(one_timing)) with its overrides.
        type: dict
      frontend_election_timeout_ms:
        description: >-
          Milliseconds without a heartbeat after which this server starts an election. Must differ between servers. Defaults to the value in
          O(frontend_timers).
        type: int
      frontend_broadcast_timeout_ms:
        description: Milliseconds between two heartbeats of the leader. Defaults to the value in O(frontend_timers).
        type: int
      frontend_xmlrpc_timeout_ms:
        description: Timeout in milliseconds for calls between servers. Defaults to the value in O(frontend_timers).
        type: int
      frontend_log_retention:
        description: Number of records to keep in the Raft log. Defaults to the cloud's C(one_log_retention).
        type: int
      frontend_limit_purge:
        description: Maximum number of records deleted by one log purge. Defaults to the cloud's C(one_limit_purge).
        type: int
      frontend_log_purge_timeout:
        description: Seconds between two purges of the log. Defaults to the cloud's C(one_log_purge_timeout).
        type: int
      frontend_restrict_vlan_trunks:
        description: >-
          Whether only administrators may set VLAN_TAGGED_ID on a VM's NIC, as 7.0 and later do by default.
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
      frontend_operation_wait_s:
        description: Seconds to wait for operations on VMs and images before the leader is restarted or removed. 0 interrupts them.
        type: int
        default: 3600
      frontend_health_timeout_s:
        description: >-
          Seconds to wait for the zone to become healthy after a change. The first leader needs a 15 s warm-up plus an election. The time
          starts again while a follower catches up.
        type: int
        default: 120
      frontend_db_copy_timeout_s:
        description: Seconds that the dump, the load or the comparison of another front-end's database may take.
        type: int
        default: 3600
      frontend_missing:
        description: Unreachable front-ends that the run may proceed without. Defaults to those that preflight has found to be down.
        type: list
        elements: str
      frontend_survivor:
        description: The front-end from which to recover the zone after a permanent loss of quorum. Set by nebula.ha.recover.
        type: str
        default: ""
      frontend_replace_databases:
        description: Hosts whose database is replaced with the zone's regardless of its contents. A dump is kept.
        type: list
        elements: str
        default: []
      frontend_remove_servers:
        description: >-
          Names of servers to remove from the zone, whether or not their hosts still exist. Set by nebula.ha.remove. Defaults to
          C(one_leaving).
        type: list
        elements: str
  variables:
    short_description: Further variables, which are not validated when the role starts
    description:
      - Their defaults need facts or the OpenNebula release, which not every run has. Preflight validates them.
    options:
      frontend_packages:
        description: Packages to install. Defaults to those of the cloud's release series.
        type: list
        elements: str
