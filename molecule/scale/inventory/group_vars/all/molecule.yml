---
# Settings for the lab. LAB_SCALE_SUBNET sets the subnet of these hosts.
lab_name: scale
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_SCALE_SUBNET', default='10.213.103.0/24') }}"
lab_source: standin
lab_number: "{{ inventory_hostname | regex_search('[0-9]+$') }}"

# The tests connect directly to the hosts' ports, over the lab bridge.
one_trusted_sources: ["{{ lab_subnet | ansible.utils.nthhost(1) }}"]
