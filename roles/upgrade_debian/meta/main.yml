---
galaxy_info:
  role_name: upgrade_debian
  namespace: nebula
  author: Nebula HA contributors
  description: Upgrade the hosts to the next release of Debian
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
