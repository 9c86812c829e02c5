---
# LAB_RACK_SUBNET moves these hosts.
lab_name: rack
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_RACK_SUBNET', default='10.213.110.0/24') }}"
lab_source: standin
lab_kernel: own
# With 5, an idle cloud on emulated Debian 13 fills two cores, and HAProxy's checks time out.
# LAB_RACK_DILATION sets the factor for a slower machine.
lab_time_dilation: >-
  {{ lookup('ansible.builtin.env', 'LAB_RACK_DILATION') or (10 if lookup('ansible.builtin.env', 'LAB_DEBIAN') == '13' else 5) }}
one_floating_address: "{{ lab_subnet | ansible.utils.nthhost(10) }}"
