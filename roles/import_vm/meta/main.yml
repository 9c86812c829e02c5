---
galaxy_info:
  role_name: import_vm
  namespace: nebula
  author: Nebula HA contributors
  description: Import a VM from an OVA, a disk file or a Proxmox VE guest
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
