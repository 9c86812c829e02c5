---
# User settings of the earlier release, with its variable names. Do not adapt this file: the scenario ports a copy.
one_subnet: "{{ lab_subnet }}"
one_floating_address: "{{ lab_subnet | ansible.utils.nthhost(10) }}"
one_bridge: br0
vm_failover_mode: act
one_timezone: Europe/Lisbon
one_log_retention: 200000
balancer_timeout_s: 600
database_max_connections: 190
frontend_monitoring_interval_s: 60
memcached_memory_mb: 96
# The earlier release did not install guacd, which FireEdge only recommends, so its users had to add the package.
fireedge_packages: [opennebula-fireedge, opennebula, opennebula-guacd]

# The tests run the backup server and the mail server on the lab server.
one_backup_repository: "sftp://backup@{{ lab_subnet | ansible.utils.nthhost(1) }}:2222//srv/backups"
one_alert_email: ops@lab.invalid
one_smtp_server: "{{ lab_subnet | ansible.utils.nthhost(1) }}:2525"
one_smtp_user: cloud@lab.invalid
one_smtp_password: "{{ one_oneadmin_password | default('') | hash('sha256') }}"
