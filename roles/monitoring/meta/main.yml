---
galaxy_info:
  role_name: monitoring
  namespace: nebula
  author: Nebula HA contributors
  description: Run continuous health checks with Prometheus, Alertmanager and a status page
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
