---
galaxy_info:
  role_name: recover
  namespace: nebula
  author: Nebula HA contributors
  description: Recover a zone that has lost quorum from one front-end
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
