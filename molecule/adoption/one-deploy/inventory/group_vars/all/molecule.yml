---
lab_name: deploy
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_DEPLOY_SUBNET', default='10.213.71.0/24') }}"
lab_source: standin
lab_debian: "13"
# The address that one-deploy gives the leader
one_virtual_ip: "{{ lab_subnet | ansible.utils.nthhost(10) }}"
