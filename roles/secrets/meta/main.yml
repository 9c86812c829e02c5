---
galaxy_info:
  role_name: secrets
  namespace: nebula
  author: Nebula HA contributors
  description: Generate the passwords and CA of a cloud
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies: []
