---
galaxy_info:
  role_name: resources
  namespace: nebula
  author: Nebula HA contributors
  description: Create the virtual networks, images and templates declared in the inventory
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
