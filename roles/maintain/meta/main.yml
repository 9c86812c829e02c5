---
galaxy_info:
  role_name: maintain
  namespace: nebula
  author: Nebula HA contributors
  description: Put hosts into maintenance and return them to service
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
