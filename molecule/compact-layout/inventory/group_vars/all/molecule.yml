---
# Settings and addresses for running inventories/compact in the lab.
lab_name: compact
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_COMPACT_SUBNET', default='10.213.97.0/24') }}"
lab_source: standin
one_version: 6.10.5
one_allow_list: record

one_allow_standin: true
one_subnet: "{{ lab_subnet }}"
one_virtual_ip: "{{ lab_subnet | ansible.utils.nthhost(10) }}"
# The tests connect directly to the hosts' ports, over the lab bridge.
one_trusted_sources: ["{{ lab_subnet | ansible.utils.nthhost(1) }}"]

one_allow_local_images: true

kvm_node_qemu_conf:
  cgroup_controllers: '[ "cpu" ]'
  security_driver: '"none"'
