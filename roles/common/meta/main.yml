---
galaxy_info:
  role_name: common
  namespace: nebula
  author: Nebula HA contributors
  description: Configure the host name, /etc/hosts, time zone and time synchronization
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
