---
argument_specs:
  main:
    short_description: Run OneFlow, OneGate, hooks and showback only on the leader
    description:
      - Must run on all front-ends in one play, after the zone has been formed and the health_agent role has been applied.
    options:
      leader_services_address:
        description: >-
          Listen address of OneFlow and OneGate, to which the load balancers connect on the leader. Defaults to the cloud's C(one_address).
        type: str
      leader_services_oned_port:
        description: Port of the local oned, which is queried for the leader. Defaults to the cloud's C(one_rpc_port).
        type: int
      leader_services_stop_timeout_s:
        description: Seconds after which systemd kills a service that does not stop. Stopping or starting oned may have to wait that long.
        type: int
        default: 5
      leader_services_interval_s:
        description: >-
          Seconds between periodic reconciliations. They start a service that was stopped by hand. A change of leader takes effect at once.
        type: int
        default: 60
      leader_services_timeout_s:
        description: Seconds to wait for the zone to have a leader, and for the services to run only on that leader.
        type: int
        default: 120
  variables:
    short_description: Further variables, which are not validated when the role starts
    description:
      - Their defaults need facts or the OpenNebula release, which not every run has. Preflight validates them.
    options:
      leader_services_packages:
        description: Packages to install. Defaults to those of the cloud's release series.
        type: list
        elements: str
