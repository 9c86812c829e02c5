---
galaxy_info:
  role_name: upgrade_ceph
  namespace: nebula
  author: Nebula HA contributors
  description: Upgrade the cloud's own Ceph to a later release
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
