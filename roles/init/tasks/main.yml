---
- name: Read the system
  nebula.ha.preflight_facts:
  register: __init_system

- name: Read the disks and the network
  nebula.ha.init_facts:
    disks: "{{ 'one_ceph_disks' | nebula.ha.setting | default([], true) }}"
  register: __init_hardware

- name: Read the existing cloud
  nebula.ha.cloud_survey:
    secrets: true
  register: __init_survey
  no_log: true
  when: __init_system.facts.opennebula.version is not none

- name: Select the hosts' subnet
  nebula.ha.init_inventory:
    state: located
    vm_range: "{{ init_vm_range }}"
  register: __init_subnet
  run_once: true

- name: Plan the VMs' bridge
  nebula.ha.host_network:
    state: inspected
    bridge: "{{ __init_subnet.bridge }}"
    addresses:
      management: "{{ __init_subnet.hosts[inventory_hostname].address }}"
  register: __init_bridge

# The second host sees the first one's guests, and makes up for a lost probe.
- name: Scan the subnet for addresses in use
  nebula.ha.address_scan:
    interface: "{{ __init_subnet.hosts[inventory_hostname].interface }}"
    addresses: "{{ __init_subnet.probes }}"
    rate: "{{ init_scan_rate }}"
  register: __init_scan
  when: inventory_hostname in groups['all'][:2]
