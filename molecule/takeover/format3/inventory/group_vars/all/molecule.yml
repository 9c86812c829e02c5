---
# Settings for the lab. LAB_TAKEOVER_SUBNET sets the subnet of these hosts.
lab_name: takeover
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_TAKEOVER_SUBNET', default='10.213.99.0/24') }}"
lab_debian: 13
lab_network: plain
lab_disks: 1

# The hosts share the lab server's disk, which may have less free space than Ceph's monitors require by default.
ceph_cluster_options: {mon_data_avail_warn: 2, mon_data_avail_crit: 1}
# Three hosts, an emulated VM and the tests' clients share two cores.
health_timeout_s: 30

# The tests start the backups, so the first scheduled one is twelve hours away. The test double has no backup jobs.
lab_source_file: /var/lib/nebula-lab/{{ lab_name }}/source
one_backup_schedule: "{{ (lookup('ansible.builtin.pipe', 'date -u +%-H -r ' ~ lab_source_file) | int + 12) % 24 }}:00"
one_backup_vms: "{{ (lookup('ansible.builtin.file', lab_source_file) | from_json).kind != 'standin' }}"
