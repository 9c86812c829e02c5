---
galaxy_info:
  role_name: test_alert
  namespace: nebula
  author: Nebula HA contributors
  description: Send a test alert
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
