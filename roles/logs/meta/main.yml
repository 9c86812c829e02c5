---
galaxy_info:
  role_name: logs
  namespace: nebula
  author: Nebula HA contributors
  description: Limit the disk space used by OpenNebula's logs
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
