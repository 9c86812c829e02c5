---
galaxy_info:
  role_name: preflight
  namespace: nebula
  author: Nebula HA contributors
  description: Validate the inventory and the hosts before anything is changed
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
