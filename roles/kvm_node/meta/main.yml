---
galaxy_info:
  role_name: kvm_node
  namespace: nebula
  author: Nebula HA contributors
  description: Install a KVM hypervisor and register it in the zone
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
