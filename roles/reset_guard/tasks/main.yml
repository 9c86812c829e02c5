---
# The role nft_table has the tags install, configure and service.
- name: Install the rules that drop TCP resets for oned
  ansible.builtin.import_role:
    name: nebula.ha.nft_table
    rolespec_validate: false
  vars:
    nft_table_name: reset_guard
    nft_table_description: Drop early TCP resets sent to oned
    nft_table_packages: "{{ reset_guard_packages }}"
    nft_table_rules: "{{ lookup('nebula.ha.template', 'rules.nft.j2') }}"
    nft_table_priority: filter - 10
    nft_table_before: [opennebula.service]
    # Enable conntrack byte counters for new connections. Loading the rules has already loaded the kernel module.
    nft_table_commands: ["/bin/sh -c 'echo 1 > /proc/sys/net/netfilter/nf_conntrack_acct'"]
  when: "'reset_guard' | nebula.ha.works_around"

- name: Remove the rules that drop TCP resets for oned
  nebula.ha.service:
    stopped: [nebula-reset-guard]
  when: not 'reset_guard' | nebula.ha.works_around
  tags: [configure, service]
