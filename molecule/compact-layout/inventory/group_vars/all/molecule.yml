---
# Settings and addresses for running inventories/compact in the lab.
lab_name: compact
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_COMPACT_SUBNET', default='10.213.97.0/24') }}"
one_version: 6.10.5

one_virtual_ip: "{{ lab_subnet | ansible.utils.nthhost(10) }}"

one_allow_local_images: true
