---
galaxy_info:
  role_name: rolling_restart
  namespace: nebula
  author: Nebula HA contributors
  description: Restart a service on one host at a time (internal role)
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies: []
