---
galaxy_info:
  role_name: uninstall
  namespace: nebula
  author: Nebula HA contributors
  description: Remove the cloud from all of its hosts
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
