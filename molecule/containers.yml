---
# What every cloud on the lab's containers needs. The inventories link to this file as group_vars/all/lab_containers.yml.
lab_source: standin
one_allow_standin: true
one_subnet: "{{ lab_subnet }}"
# The tests connect directly to the hosts' ports, over the lab bridge.
one_trusted_sources: ["{{ lab_subnet | ansible.utils.nthhost(1) }}"]
# Containers give VMs only the CPU cgroup controller and cannot use a security driver.
kvm_node_qemu_conf:
  cgroup_controllers: '[ "cpu" ]'
  security_driver: '"none"'
