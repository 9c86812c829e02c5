---
# Differences from the lab of `make lab`, so that both can run at the same time. LAB_TEST_SUBNET sets the subnet.
lab_name: molecule
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_TEST_SUBNET', default='10.213.95.0/24') }}"
# The tests are about the collection, so they use the OpenNebula test double unless ONE_SOURCE is set.
lab_source: standin
# The tests connect directly to the hosts' ports, over the lab bridge.
one_trusted_sources: ["{{ lab_subnet | ansible.utils.nthhost(1) }}"]
