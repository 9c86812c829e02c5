---
galaxy_info:
  role_name: init
  namespace: nebula
  author: Nebula HA contributors
  description: Read hosts and write an inventory for them
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies: []
