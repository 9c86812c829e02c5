---
galaxy_info:
  role_name: one
  namespace: nebula
  author: Nebula HA contributors
  description: Define the cloud-wide variables (internal role)
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies: []
