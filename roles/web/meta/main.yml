---
galaxy_info:
  role_name: web
  namespace: nebula
  author: Nebula HA contributors
  description: Install the web interface for the cloud's release series
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
