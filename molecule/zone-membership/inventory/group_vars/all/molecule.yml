---
lab_name: members
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_MEMBERS_SUBNET', default='10.213.98.0/24') }}"
one_version: 6.10.5

one_virtual_ip: "{{ lab_subnet | ansible.utils.nthhost(10) }}"
one_timing: fast
# The log is short enough for a test to make a server fall behind it, and long enough for a restart during writes.
one_log_retention: 1000
one_log_purge_timeout: 5
