---
galaxy_info:
  role_name: drill
  namespace: nebula
  author: Nebula HA contributors
  description: Inject faults into a healthy cloud and measure the outages
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
