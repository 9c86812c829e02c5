---
lab_name: sqlite
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_SQLITE_SUBNET', default='10.213.72.0/24') }}"
lab_source: standin
lab_debian: "13"
