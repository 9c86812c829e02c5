---
lab_name: first
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_FIRST_SUBNET', default='10.213.73.0/24') }}"
lab_source: standin
lab_debian: "13"
lab_network: plain
lab_disks: 1
