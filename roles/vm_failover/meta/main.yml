---
galaxy_info:
  role_name: vm_failover
  namespace: nebula
  author: Nebula HA contributors
  description: Restart the VMs of a failed node on other nodes
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
