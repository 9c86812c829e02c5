---
galaxy_info:
  role_name: restart_policy
  namespace: nebula
  author: Nebula HA contributors
  description: Restart the packaged services of the cloud however they end (internal role)
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
