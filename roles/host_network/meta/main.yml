---
galaxy_info:
  role_name: host_network
  namespace: nebula
  author: Nebula HA contributors
  description: Configure bonds, VLANs and bridges, with automatic rollback
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
