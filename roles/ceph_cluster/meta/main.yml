---
galaxy_info:
  role_name: ceph_cluster
  namespace: nebula
  author: Nebula HA contributors
  description: Deploy a Ceph cluster for the cloud
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
