---
galaxy_info:
  role_name: balancer
  namespace: nebula
  author: Nebula HA contributors
  description: Install TLS load balancers in front of the web hosts and front-ends
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
