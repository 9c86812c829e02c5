---
galaxy_info:
  role_name: loopback_proxy
  namespace: nebula
  author: Nebula HA contributors
  description: Proxy memcached and oned on the loopback address, with failover
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
