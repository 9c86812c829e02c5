---
galaxy_info:
  role_name: vm_failover
  namespace: nebula
  author: Nebula HA contributors
  description: Keep VMs running through node failures, crashes and power losses
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
