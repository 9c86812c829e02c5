---
galaxy_info:
  role_name: vm_filter
  namespace: nebula
  author: Nebula HA contributors
  description: Keep VMs from sending with addresses that are not theirs (internal role)
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
