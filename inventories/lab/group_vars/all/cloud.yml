---
# Allow the OpenNebula test double. Never set this outside a lab.
one_allow_standin: true
# Empty selects the newest series, 7.4. For the other, run `ONE_SERIES=6.10 make lab`.
one_version: "{{ lookup('ansible.builtin.env', 'ONE_SERIES') }}"
one_subnet: "{{ lab_subnet }}"
one_virtual_ip: "{{ lab_subnet | ansible.utils.nthhost(10) }}"

# The GlusterFS volume that lab/share.py replicates across share_servers.
one_datastore_source: "{{ lab_subnet | ansible.utils.nthhost(51) }}:/one"
one_datastore_fstype: glusterfs
one_datastore_options: >-
  backup-volfile-servers={{ lab_subnet | ansible.utils.nthhost(52) }}:{{ lab_subnet | ansible.utils.nthhost(53) }}

# Containers give VMs only the CPU cgroup controller and cannot use a security driver.
kvm_node_qemu_conf:
  cgroup_controllers: '[ "cpu" ]'
  security_driver: '"none"'
