---
galaxy_info:
  role_name: fireedge
  namespace: nebula
  author: Nebula HA contributors
  description: Install the FireEdge web interface with sessions shared between web hosts
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
