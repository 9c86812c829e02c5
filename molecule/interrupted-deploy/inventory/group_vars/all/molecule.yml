---
# LAB_KILLED_SUBNET sets the subnet of these hosts.
lab_name: killed
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_KILLED_SUBNET', default='10.213.98.0/24') }}"

one_timing: fast
