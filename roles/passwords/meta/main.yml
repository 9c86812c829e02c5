---
galaxy_info:
  role_name: passwords
  namespace: nebula
  author: Nebula HA contributors
  description: Rotate passwords while the zone keeps running
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
