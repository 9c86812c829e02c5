---
lab_name: takeover
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_TAKEOVER_SUBNET', default='10.213.99.0/24') }}"
lab_source: standin
lab_debian: "13"
lab_network: plain
lab_disks: 1

one_virtual_ip: "{{ lab_subnet | ansible.utils.nthhost(10) }}"
