---
# LAB_RACK_SUBNET sets the subnet of these hosts.
lab_name: rack
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_RACK_SUBNET', default='10.213.110.0/24') }}"
lab_source: standin
lab_kernel: own
# With 5, the idle cloud takes most of two cores, and HAProxy's checks time out during a playbook.
lab_time_dilation: "{{ lookup('ansible.builtin.env', 'LAB_RACK_DILATION') or 10 }}"
one_virtual_ip: "{{ lab_subnet | ansible.utils.nthhost(10) }}"
