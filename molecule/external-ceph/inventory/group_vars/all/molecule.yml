---
lab_name: ceph
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_CEPH_SUBNET', default='10.213.102.0/24') }}"

one_version: "7.4"
one_virtual_ip: "{{ lab_subnet | ansible.utils.nthhost(10) }}"
one_datastore_source: "{{ lab_subnet | ansible.utils.nthhost(51) }}:/one"
one_datastore_fstype: glusterfs
one_ceph_monitors: ["{{ lab_subnet | ansible.utils.nthhost(61) }}"]
one_ceph_key: "{{ lookup('ansible.builtin.file', '/var/lib/nebula-lab/' ~ lab_name ~ '/ceph.key') }}"
vm_failover_mode: act
one_timing: fast
