---
# inventories/hyperconverged on lab hosts, which start with a plain NIC and two blank disks.
lab_name: hci
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_HCI_SUBNET', default='10.213.88.0/24') }}"
lab_debian: "13"
lab_network: plain
lab_disks: 2

one_virtual_ip: "{{ lab_subnet | ansible.utils.nthhost(10) }}"

# The tests declare a network and an image that the lab can serve.
# The test double runs no network drivers, and so none of their hooks.
one_vm_isolation: false
one_networks: {}
one_gateway_uplinks: []
one_images: {}
one_templates: {}

# The hosts share the lab server's disk, which may have less free space than Ceph's monitors require by default.
ceph_cluster_options: {mon_data_avail_warn: 2, mon_data_avail_crit: 1}

# The tests run the backup server on the lab server, and start the backups themselves. The test double has no backup jobs.
one_backup_repository: "sftp://backup@{{ lab_subnet | ansible.utils.nthhost(1) }}:2222//srv/backups"
lab_source_file: /var/lib/nebula-lab/{{ lab_name }}/source
one_backup_schedule: "{{ (lookup('ansible.builtin.pipe', 'date -u +%-H -r ' ~ lab_source_file) | int + 12) % 24 }}:00"
one_backup_vms: "{{ (lookup('ansible.builtin.file', lab_source_file) | from_json).kind != 'standin' }}"

# The tests run the mail server on the lab server.
one_alert_email: ops@lab.invalid
one_smtp_server: "{{ lab_subnet | ansible.utils.nthhost(1) }}:2525"
one_smtp_user: cloud@lab.invalid
one_smtp_password: "{{ one_oneadmin_password | default('') | hash('sha256') }}"
