---
galaxy_info:
  role_name: patches
  namespace: nebula
  author: Nebula HA contributors
  description: Install the collection's changes to OpenNebula's drivers and libraries
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
