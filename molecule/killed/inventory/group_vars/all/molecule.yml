---
# LAB_KILLED_SUBNET moves these machines.
lab_name: killed
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_KILLED_SUBNET', default='10.213.98.0/24') }}"
lab_source: standin

one_allow_standin: true
one_subnet: "{{ lab_subnet }}"
# The tests ask the machines' own ports from here, over the lab's bridge.
one_trusted_sources: ["{{ lab_subnet | ansible.utils.nthhost(1) }}"]
one_timing: fast
