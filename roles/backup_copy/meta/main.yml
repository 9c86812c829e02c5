---
galaxy_info:
  role_name: backup_copy
  namespace: nebula
  author: Nebula HA contributors
  description: Pull a protected copy of the backups
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
