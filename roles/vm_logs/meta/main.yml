---
galaxy_info:
  role_name: vm_logs
  namespace: nebula
  author: Nebula HA contributors
  description: Copy VM logs from all front-ends to the web hosts (internal role)
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
