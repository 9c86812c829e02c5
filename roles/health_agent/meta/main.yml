---
galaxy_info:
  role_name: health_agent
  namespace: nebula
  author: Nebula HA contributors
  description: Install the agent that reports each front-end's leadership and health
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
