---
galaxy_info:
  role_name: http_proxy
  namespace: nebula
  author: Nebula HA contributors
  description: Configure apt, image downloads and restic for an HTTP proxy
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
