---
# A client that leaves its monitor cannot log in with a replaced key, and never tries again. On a busy host, Ceph 16.2 and 18.2
# leave even a monitor that responds, when the response overtakes the check of this timeout.
- name: Turn the timeout for a monitor's keepalive off or on
  ansible.builtin.command:
    argv: >-
      {{ ['ceph', '--connect-timeout=60', 'config']
      + (['set', item, 'mon_client_ping_timeout', '0'] if item in __ceph_cluster_holding else ['rm', item, 'mon_client_ping_timeout']) }}
  loop: [osd, "{{ __ceph_cluster_cloud_user }}"]
  changed_when: true
  run_once: true

# A monitor drops its clients after two leases without a quorum. With fast failover, a slow election takes that long.
- name: Use Ceph's default lease, or return to the cloud's
  ansible.builtin.command:
    argv: >-
      {{ ['ceph', '--connect-timeout=60', 'config']
      + (['set', 'mon', 'mon_lease', '5'] if __ceph_cluster_holding else ['rm', 'mon', 'mon_lease']) }}
  changed_when: true
  run_once: true
