---
galaxy_info:
  role_name: api_gate
  namespace: nebula
  author: Nebula HA contributors
  description: Check and record the requests of users and guests before they reach oned
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
