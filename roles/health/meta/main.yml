---
galaxy_info:
  role_name: health
  namespace: nebula
  author: Nebula HA contributors
  description: Report the cloud's health and the next steps
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
