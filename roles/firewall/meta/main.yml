---
galaxy_info:
  role_name: firewall
  namespace: nebula
  author: Nebula HA contributors
  description: Restrict each port to the hosts that need it
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
