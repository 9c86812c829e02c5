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
        description: Address at which the other web hosts reach this host.
        type: str
        default: !unsafe "{{ 'one_address' | nebula.ha.setting }}"
      loopback_proxy_web_servers:
        description: Hosts that run the web interface.
        type: list
        elements: str
        default: !unsafe "{{ 'sunstones' | nebula.ha.staying }}"
      loopback_proxy_frontends:
        description: Hosts that run oned.
        type: list
        elements: str
        default: !unsafe "{{ 'frontends' | nebula.ha.staying }}"
      loopback_proxy_balancers:
        description: The load balancers. On all other hosts, the package's haproxy unit is stopped and disabled.
        type: list
        elements: str
        default: !unsafe "{{ 'balancers' | nebula.ha.staying }}"
      loopback_proxy_caches:
        description: Hosts that run memcached, in failover order.
        type: list
        elements: str
        default: !unsafe "{{ 'caches' | nebula.ha.staying }}"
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
        description: Port of oned. On a front-end that is also a load balancer, this loopback port is proxied to the local oned.
        type: int
        default: !unsafe "{{ 'one_rpc_port' | nebula.ha.setting }}"
      loopback_proxy_flow_server_port:
        description: Port of OneFlow on the front-ends.
        type: int
        default: 2474
      loopback_proxy_health_port:
        description: Port of the health agents, which report whether each oned is up and whether it is the leader.
        type: int
        default: !unsafe "{{ 'one_health_port' | nebula.ha.setting }}"
      loopback_proxy_memcached_port:
        description: Port of memcached on the caches.
        type: int
        default: !unsafe "{{ 'one_memcached_port' | nebula.ha.setting }}"
      loopback_proxy_peers_port:
        description: Port on which the web hosts' proxies synchronize which cache holds the sessions.
        type: int
        default: 11212
      loopback_proxy_oned_timeout_s:
        description: Timeout in seconds for calls to oned or OneFlow.
        type: int
        default: 300
