---
galaxy_info:
  role_name: nft_table
  namespace: nebula
  author: Nebula HA contributors
  description: Install a dedicated nftables table with a systemd unit that loads it
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions:
        - bookworm
        - trixie
dependencies: []
