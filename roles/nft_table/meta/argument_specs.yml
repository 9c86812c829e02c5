---
argument_specs:
  main:
    short_description: Install a dedicated nftables table with a systemd unit that loads it
    description:
      - Other roles use this role for their rules. Other tables are not changed.
    options:
      nft_table_name:
        description: >-
          Base name, such as C(firewall). The table is C(nebula_ha_NAME). The unit is C(nebula-NAME.service) and the file is
          C(/etc/nebula-ha/NAME.nft), both with hyphens instead of underscores.
        type: str
        required: true
      nft_table_description:
        description: Description of the systemd unit.
        type: str
        default: Rules of nebula.ha
      nft_table_rules:
        description: Rules of the table's chain, which accepts by default.
        type: str
        required: true
      nft_table_output_rules:
        description: Rules for the host's own packets, in a second chain.
        type: str
        default: ""
      nft_table_hook:
        description: Hook of the chain. C(input) filters packets, and C(prerouting) translates their destination.
        type: str
        choices: [input, prerouting]
        default: input
      nft_table_priority:
        description: Priority of the chain, in nft syntax.
        type: str
        default: filter
      nft_table_before:
        description: Units that must start after the rules are loaded.
        type: list
        elements: str
        default: []
      nft_table_commands:
        description: Commands to run after each load, with absolute paths.
        type: list
        elements: str
        default: []
      nft_table_packages:
        description: Packages to install.
        type: list
        elements: str
        default:
          - nftables
