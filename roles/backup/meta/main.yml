---
galaxy_info:
  role_name: backup
  namespace: nebula
  author: Nebula HA contributors
  description: Back up the control plane and the VMs with restic
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
