---
argument_specs:
  main:
    short_description: Install the agent that reports each front-end's leadership and health
    description:
      - The agent polls the local oned, database and disks, and the agents of the other front-ends. From the cached results, it tells load
        balancers and peers whether this server can take writes or reads, and reports the zone's health.
    options:
      health_agent_packages:
        description: Packages to install.
        type: list
        elements: str
        default:
          - nftables
          - python3-pymysql
      health_agent_address:
        description: Address on which the agent and the local oned listen. Defaults to the cloud's C(one_address).
        type: str
      health_agent_port:
        description: Port on which every agent listens. Defaults to the cloud's C(one_health_port).
        type: int
      health_agent_rpc_port:
        description: Port of oned. Defaults to the cloud's C(one_rpc_port).
        type: int
      health_agent_frontends:
        description: The servers of the zone, each of which has an agent. Defaults to the cloud's group C(frontends).
        type: list
        elements: str
      health_agent_clients:
        description: Hosts that may query the agent. All others get status 403. Defaults to the front-ends, load balancers and web hosts.
        type: list
        elements: str
      health_agent_trusted_sources:
        description: >-
          Additional addresses or networks (CIDR) that may query the agent, such as a monitoring system. Defaults to the cloud's
          C(one_trusted_sources).
        type: list
        elements: str
      health_agent_zone_database:
        description: Name of OpenNebula's database. Defaults to C(one_db_name).
        type: str
      health_agent_database:
        description: Name of the database for the agent's test writes.
        type: str
        default: nebula_health_agent
      health_agent_database_socket:
        description: Socket of MariaDB.
        type: str
        default: /run/mysqld/mysqld.sock
      health_agent_probe_interval_ms:
        description: >-
          Polling interval for the local oned in milliseconds. Defaults to the value of the timing profile (C(one_timing)).
        type: int
      health_agent_peer_interval_ms:
        description: Polling interval for the peers' agents in milliseconds.
        type: int
        default: 250
      health_agent_confirm_ms:
        description: >-
          Writes are routed to a leader only if a quorum confirmed it within this many milliseconds.
        type: int
        default: 1200
      health_agent_services_grace_s:
        description: Seconds for which a leader without a quorum keeps running OneFlow, OneGate and the hook manager.
        type: int
        default: 10
      health_agent_self_fence_ms:
        description: >-
          Milliseconds without a quorum after which a leader with uncommitted records is stopped. Must be less than the time that the other
          servers need to elect a new leader. A new leader's first heartbeat would make the old one apply those records. Defaults to a value
          derived from the timing profile (C(one_timing)) and its overrides.
        type: int
      health_agent_disk_paths:
        description: Directories whose disks must have free space for writes to be routed to the leader.
        type: list
        elements: str
        default:
          - /var/lib/mysql
          - /var/lib/one
          - /var/log/one
      health_agent_min_free_mb:
        description: Minimum free space on each monitored disk, in megabytes.
        type: int
        default: 128
      health_agent_min_free_percent:
        description: Minimum free space on each monitored disk, in percent. Both limits apply.
        type: int
        default: 0
      health_agent_memory_max_mb:
        description: Memory limit in megabytes. The kernel kills the agent if it exceeds the limit, and systemd restarts it.
        type: int
        default: 96
