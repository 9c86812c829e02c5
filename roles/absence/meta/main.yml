---
galaxy_info:
  role_name: absence
  namespace: nebula
  author: Nebula HA contributors
  description: Keep track of the hosts that a run leaves out
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
