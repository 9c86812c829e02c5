---
- name: Install nftables
  nebula.ha.packages:
    name: "{{ nft_table_packages }}"
    install_recommends: false
  when: nft_table_packages | reject('in', ansible_facts['packages'] | default({})) | length > 0
  tags: [install]

# The module compares the live rules, because they may have been flushed, edited by hand, or never loaded by an interrupted run.
- name: Write, load and enable the nftables rules
  nebula.ha.nft_table:
    name: "{{ __nft_table_table }}"
    path: "{{ __nft_table_file }}"
    rules: "{{ lookup('nebula.ha.template', 'table.nft.j2') }}"
    unit: "{{ __nft_table_unit }}"
    unit_files: "{{ __nft_table_unit_files }}"
    load: "{{ 'service' not in ansible_skip_tags }}"
  tags: [configure, "{{ 'service' | nebula.ha.step_tags }}"]
