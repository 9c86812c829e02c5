---
galaxy_info:
  role_name: uploads
  namespace: nebula
  author: Nebula HA contributors
  description: Mount the web hosts' upload directories on the front-ends (internal role)
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
