---
galaxy_info:
  role_name: pause
  namespace: nebula
  author: Nebula HA contributors
  description: Pause or resume VM high availability for the whole cloud
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
