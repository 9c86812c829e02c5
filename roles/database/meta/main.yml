---
galaxy_info:
  role_name: database
  namespace: nebula
  author: Nebula HA contributors
  description: Install the local MariaDB of a front-end
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
