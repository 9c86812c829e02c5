---
galaxy_info:
  role_name: frontend
  namespace: nebula
  author: Nebula HA contributors
  description: Install OpenNebula on the front-ends and join them into one Raft zone
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
