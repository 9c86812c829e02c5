---
# LAB_KILLED_SUBNET sets the subnet of these hosts.
lab_name: killed
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_KILLED_SUBNET', default='10.213.98.0/24') }}"
lab_source: standin

one_allow_standin: true
one_subnet: "{{ lab_subnet }}"
# The tests connect directly to the hosts' ports, over the lab bridge.
one_trusted_sources: ["{{ lab_subnet | ansible.utils.nthhost(1) }}"]
one_timing: fast
