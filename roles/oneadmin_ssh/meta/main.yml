---
galaxy_info:
  role_name: oneadmin_ssh
  namespace: nebula
  author: Nebula HA contributors
  description: Set up passwordless SSH for oneadmin between all front-ends and nodes
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
