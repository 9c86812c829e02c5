---
argument_specs:
  main:
    short_description: Install the FireEdge web interface with sessions shared between web hosts
    description:
      - Runs on front-ends or dedicated web hosts, with any number behind the load balancers.
      - For the 7.x series, in which FireEdge is the only web interface. Apply the loopback_proxy role first.
    options:
      fireedge_address:
        description: Address on which FireEdge listens, for the balancers. Defaults to the cloud's C(one_address).
        type: str
      fireedge_port:
        description: Port of FireEdge. Defaults to the cloud's C(one_sunstone_port).
        type: int
      fireedge_xmlrpc:
        description: URL of oned. Defaults to the loopback proxy.
        type: str
        default: http://127.0.0.1:12633/RPC2
      fireedge_oneflow:
        description: URL at which FireEdge reaches the leader's OneFlow.
        type: str
        default: http://127.0.0.1:2474
      fireedge_memcached_address:
        description:
          - Address of the memcached that holds the shared sessions. Defaults to the loopback proxy.
        type: str
        default: 127.0.0.1
      fireedge_memcached_port:
        description: Port of the cache.
        type: int
        default: 11211
      fireedge_servers:
        description: >-
          Names and endpoints of the front-ends. A web host that is not a front-end copies FireEdge's credentials from one of them. Defaults
          to the hosts of the group C(frontends) with C(one_rpc_port).
        type: list
        elements: dict
      fireedge_start_timeout_s:
        description: Seconds to wait for FireEdge to respond after a start.
        type: int
        default: 60
      fireedge_adjust_views:
        description: Whether the views C(user), C(groupadmin) and C(cloud) are adjusted to what tenants can do.
        type: bool
        default: true
  variables:
    short_description: Further variables, which are not validated when the role starts
    description:
      - Their defaults need facts or the OpenNebula release, which not every run has. Preflight validates them.
    options:
      fireedge_packages:
        description: Packages to install. Defaults to those of the cloud's release series.
        type: list
        elements: str
