---
# User settings of the earlier release, with its variable names. Do not adapt this file: the scenario ports a copy.
one_floating_address: "{{ lab_subnet | ansible.utils.nthhost(10) }}"
one_service_name: cloud.example.org
one_subnet: "{{ lab_subnet }}"
one_timezone: Europe/Lisbon
one_log_retention: 200000
balancer_timeout_s: 600
database_max_connections: 190
frontend_monitoring_interval_s: 60
memcached_memory_mb: 96
sunstone_memcached_namespace: ours
