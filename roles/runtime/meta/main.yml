---
galaxy_info:
  role_name: runtime
  namespace: nebula
  author: Nebula HA contributors
  description: Install the code of the programs on a host (internal role)
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
