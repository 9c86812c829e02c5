---
# LAB_NETWORK_SUBNET sets the subnet of the host.
lab_name: net
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_NETWORK_SUBNET', default='10.213.96.0/24') }}"
lab_source: standin

one_subnet: "{{ lab_subnet }}"
# An emulated host is ten times slower.
ansible_timeout: 120
