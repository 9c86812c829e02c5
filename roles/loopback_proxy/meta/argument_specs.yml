---
argument_specs:
  main:
    short_description: Proxy memcached and oned on the loopback address, with failover
    description:
      - Runs an HAProxy instance separate from the load balancer's. On a web host it provides a working cache and oned on the loopback
        address. On a front-end that is also a load balancer it provides the local oned there.
    options:
      loopback_proxy_packages:
        description: Packages to install.
        type: list
        elements: str
        default:
          - haproxy
      loopback_proxy_address:
        description: Address at which the other web hosts reach this host. Defaults to the cloud's C(one_address).
        type: str
      loopback_proxy_web_servers:
        description: Hosts that run the web interface. Defaults to the cloud's group C(one_web_hosts).
        type: list
        elements: str
      loopback_proxy_frontends:
        description: Hosts that run oned. Defaults to the cloud's group C(frontends).
        type: list
        elements: str
      loopback_proxy_balancers:
        description: >-
          The load balancers. On all other hosts, the package's haproxy unit is stopped and disabled. Defaults to the group C(balancers).
        type: list
        elements: str
      loopback_proxy_caches:
        description: Hosts that run memcached, in failover order. Defaults to the cloud's group C(caches).
        type: list
        elements: str
      loopback_proxy_cache_port:
        description: Loopback port that is proxied to a working cache.
        type: int
        default: 11211
      loopback_proxy_oned_port:
        description: Loopback port that is proxied to a working oned.
        type: int
        default: 12633
      loopback_proxy_flow_port:
        description: Loopback port that is proxied to the leader's OneFlow.
        type: int
        default: 2474
      loopback_proxy_rpc_port:
        description: >-
          Port of oned. On a front-end that is also a load balancer, this loopback port is proxied to the local oned. Defaults to
          C(one_rpc_port).
        type: int
      loopback_proxy_flow_server_port:
        description: Port of OneFlow on the front-ends.
        type: int
        default: 2474
      loopback_proxy_health_port:
        description: >-
          Port of the health agents, which report whether each oned is up and whether it is the leader. Defaults to the cloud's
          C(one_health_port).
        type: int
      loopback_proxy_memcached_port:
        description: Port of memcached on the caches. Defaults to the cloud's C(one_memcached_port).
        type: int
      loopback_proxy_peers_port:
        description: Port on which the web hosts' proxies synchronize which cache holds the sessions.
        type: int
        default: 11212
      loopback_proxy_oned_timeout_s:
        description: Timeout in seconds for calls to oned or OneFlow.
        type: int
        default: 300
