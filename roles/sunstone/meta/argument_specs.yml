---
argument_specs:
  main:
    short_description: Install the Sunstone web interface with sessions in memcached
    description:
      - Runs on front-ends or dedicated web hosts, with any number behind the load balancers. A session is valid on all of them.
      - For the Ruby Sunstone of the 6.x series. Apply the loopback_proxy role first.
    options:
      sunstone_address:
        description: Address on which Sunstone listens, for the balancers. Defaults to the cloud's C(one_address).
        type: str
      sunstone_port:
        description: Port of Sunstone. Defaults to the cloud's C(one_sunstone_port).
        type: int
      sunstone_xmlrpc:
        description: URL of oned. Defaults to the loopback proxy.
        type: str
        default: http://127.0.0.1:12633/RPC2
      sunstone_oneflow:
        description: URL at which Sunstone reaches the leader's OneFlow.
        type: str
        default: http://127.0.0.1:2474/
      sunstone_memcached_address:
        description: Address of memcached. Defaults to the loopback proxy.
        type: str
        default: 127.0.0.1
      sunstone_memcached_port:
        description: Port of the cache.
        type: int
        default: 11211
      sunstone_memcached_namespace:
        description: Prefix of the session keys. Clouds that share caches need different prefixes.
        type: str
        default: opennebula.sunstone
      sunstone_console_port:
        description: >-
          Port that browsers use for VM consoles. If empty, they connect to port 29876 of the web hosts, unencrypted. Defaults to
          C(one_web_port) if there are load balancers.
        type: str
      sunstone_servers:
        description: >-
          Names and endpoints of the front-ends. A web host that is not a front-end copies Sunstone's credentials from one of them. Defaults
          to the hosts of the group C(frontends) with C(one_rpc_port).
        type: list
        elements: dict
      sunstone_start_timeout_s:
        description: Seconds to wait for Sunstone to respond after a start.
        type: int
        default: 60
  variables:
    short_description: Further variables, which are not validated when the role starts
    description:
      - Their defaults need facts or the OpenNebula release, which not every run has. Preflight validates them.
    options:
      # Sunstone needs Ruby libraries that are packaged with oned, and two more for sessions in memcached.
      sunstone_packages:
        description: >-
          Packages to install. Defaults to those of the cloud's release series.
        type: list
        elements: str
