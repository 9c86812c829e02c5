---
galaxy_info:
  role_name: datastore
  namespace: nebula
  author: Nebula HA contributors
  description: Mount and protect the datastores' shared storage on front-ends and nodes
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
