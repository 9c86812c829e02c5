---
galaxy_info:
  role_name: shutdown
  namespace: nebula
  author: Nebula HA contributors
  description: Shut the whole cloud down gracefully
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
