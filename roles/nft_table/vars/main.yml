---
__nft_table_table: "nebula_ha_{{ nft_table_name }}"
__nft_table_unit: "nebula-{{ nft_table_name | replace('_', '-') }}"
__nft_table_file: "/etc/nebula-ha/{{ nft_table_name | replace('_', '-') }}.nft"

# PartOf propagates a stop of nftables.service, but not a start or reload, which flushes all rules. The drop-in covers those.
__nft_table_unit_files: >-
  {{ {'/etc/systemd/system/' ~ __nft_table_unit ~ '.service': lookup('nebula.ha.template', 'table.service.j2'),
  '/etc/systemd/system/nftables.service.d/' ~ __nft_table_unit ~ '.conf':
  lookup('nebula.ha.template', 'nftables.service.conf.j2')} }}
