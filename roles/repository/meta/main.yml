---
galaxy_info:
  role_name: repository
  namespace: nebula
  author: Nebula HA contributors
  description: Configure OpenNebula's apt repository with its signing key and version pins
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
