---
galaxy_info:
  role_name: restore
  namespace: nebula
  author: Nebula HA contributors
  description: Restore a VM, the control plane or the whole cloud
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
