---
galaxy_info:
  role_name: reset_guard
  namespace: nebula
  author: Nebula HA contributors
  description: Drop the TCP resets that would crash oned
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
