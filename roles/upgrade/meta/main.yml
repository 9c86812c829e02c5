---
galaxy_info:
  role_name: upgrade
  namespace: nebula
  author: Nebula HA contributors
  description: Upgrade the cloud to the next series of OpenNebula
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
