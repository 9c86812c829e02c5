---
# LAB_RACK_SUBNET moves these hosts.
lab_name: rack
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_RACK_SUBNET', default='10.213.110.0/24') }}"
lab_source: standin
lab_kernel: own
lab_time_dilation: 5
one_floating_address: "{{ lab_subnet | ansible.utils.nthhost(10) }}"
