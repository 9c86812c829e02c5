---
# What the operator adds to the inventory from `init`. Later releases must accept the files of this directory: do not adapt them.
one_timezone: Europe/Lisbon
balancer_timeout_s: 600
database_max_connections: 190
frontend_monitoring_interval_s: 60
memcached_memory_mb: 96
# Three hosts, an emulated VM and the tests' clients share two cores.
health_timeout_s: 30

# The tests run the backup server and the mail server on the lab server.
one_backup_repository: "sftp://backup@{{ one_trusted_sources[0] }}:2222//srv/backups"
one_alert_email: ops@lab.invalid
one_smtp_server: "{{ one_trusted_sources[0] }}:2525"
one_smtp_user: cloud@lab.invalid
one_smtp_password: "{{ one_oneadmin_password | hash('sha256') }}"
# The tests start the backups, so the first scheduled one is twelve hours away.
one_backup_schedule: "{{ (lookup('ansible.builtin.pipe', 'date -u +%-H -r /var/lib/nebula-lab/takeover/source') | int + 12) % 24 }}:00"
