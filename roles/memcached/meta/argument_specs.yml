---
argument_specs:
  main:
    short_description: Install memcached for the web interface's sessions
    description:
      - Listens only on the host's own address, over TCP. The role restarts memcached only when its settings change.
    options:
      memcached_hosts:
        description: >-
          The caches in failover order. Defaults to the group C(caches).
        type: list
        elements: str
      memcached_packages:
        description: Packages to install.
        type: list
        elements: str
        default:
          - memcached
      memcached_address:
        description: Address on which memcached listens. Defaults to the cloud's C(one_address).
        type: str
      memcached_port:
        description: Port on which memcached listens. Defaults to the cloud's C(one_memcached_port).
        type: int
      memcached_memory_mb:
        description: >-
          Cache size in megabytes. A session uses about 1 KB. When the cache is full, the least recently used sessions are evicted.
        type: int
        default: 64
      memcached_connections:
        description: >-
          Maximum number of concurrent connections. A cache at its limit fails its health checks and is considered down.
        type: int
        default: 1024
