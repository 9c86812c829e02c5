---
galaxy_info:
  role_name: remove
  namespace: nebula
  author: Nebula HA contributors
  description: Remove hosts from the cloud
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
