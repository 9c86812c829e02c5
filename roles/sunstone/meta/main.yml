---
galaxy_info:
  role_name: sunstone
  namespace: nebula
  author: Nebula HA contributors
  description: Install the Sunstone web interface with sessions in memcached
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
