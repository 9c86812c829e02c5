---
# Recovers the zone from this front-end alone. oned has been stopped on all other reachable front-ends.
- name: Save a dump of the zone's database
  ansible.builtin.include_role:
    name: nebula.ha.database
    tasks_from: keep.yml

# The lost servers form a quorum of the old server list and would break the recovered zone if they returned. site.yml unblocks them when
# they rejoin.
- name: Block the lost servers in the firewall
  ansible.builtin.include_role:
    name: nebula.ha.nft_table
    rolespec_validate: false
  vars:
    nft_table_name: lost_servers
    nft_table_description: Keep servers of the lost zone away from oned
    nft_table_rules: "{{ lookup('ansible.builtin.template', 'lost-servers.nft.j2') }}"
    nft_table_before: [opennebula.service]

- name: Remove the lost servers from the zone's database
  nebula.ha.zone_survivor:
    endpoint: "{{ frontend_endpoint }}"
    database: "{{ frontend_db_name }}"

- name: Start and enable oned as the zone's only server
  nebula.ha.unit_started:
    name: opennebula
    wait: "{{ __one_oned_start_s }}"
    enabled: true

- name: Wait until the zone has a leader
  nebula.ha.zone_health:
    wait: "{{ frontend_health_timeout_s }}"
    until: leader

- name: Show how to replace the lost front-ends
  ansible.builtin.debug:
    msg: >-
      The zone now runs on {{ inventory_hostname }} alone and cannot survive another failure. Replace or restore
      {{ step.missing | join(' and ') }} with the same names and addresses, then run nebula.ha.site to rejoin them.
  when: step.missing | length > 0
