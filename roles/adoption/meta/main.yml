---
galaxy_info:
  role_name: adoption
  namespace: nebula
  author: Nebula HA contributors
  description: Take over front-ends that this collection did not install
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies:
  - role: nebula.ha.one
