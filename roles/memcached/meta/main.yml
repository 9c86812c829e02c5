---
galaxy_info:
  role_name: memcached
  namespace: nebula
  author: Nebula HA contributors
  description: Install memcached for the web interface's sessions
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
