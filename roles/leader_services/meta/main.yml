---
galaxy_info:
  role_name: leader_services
  namespace: nebula
  author: Nebula HA contributors
  description: Run OneFlow, OneGate, hooks and showback only on the leader
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
