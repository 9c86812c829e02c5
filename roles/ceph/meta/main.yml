---
galaxy_info:
  role_name: ceph
  namespace: nebula
  author: Nebula HA contributors
  description: Connect to an existing Ceph cluster for images and VM disks
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
