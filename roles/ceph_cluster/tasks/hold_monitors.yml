---
# A client that leaves its monitor cannot log in with a replaced key, and never tries again. On a busy host, Ceph 16.2 and 18.2
# leave even a monitor that responds, when the response overtakes the check of the keepalive's timeout.
# A monitor drops its clients after two leases without a quorum. With fast failover, a slow election takes that long.
- name: Override or restore the keepalive's timeout and the monitors' lease
  nebula.ha.ceph_cluster:
    overrides: >-
      {{ dict(__ceph_cluster_holding | map('regex_replace', '$', '/mon_client_ping_timeout') | product(['0']))
      | combine({'mon/mon_lease': '5'} if __ceph_cluster_holding else {}) }}
  run_once: true
