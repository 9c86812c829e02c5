---
# A client that leaves its monitor cannot log in with a replaced key, and never tries again. On a busy host, Ceph 18.2.7 leaves
# even a monitor that responds, when the response overtakes the check of this timeout.
- name: Turn the timeout for a monitor's keepalive off or on
  ansible.builtin.command:
    argv: >-
      {{ ['ceph', '--connect-timeout=60', 'config']
      + (['set', item, 'mon_client_ping_timeout', '0'] if item in __ceph_cluster_holding else ['rm', item, 'mon_client_ping_timeout']) }}
  loop: [osd, "{{ __ceph_cluster_cloud_user }}"]
  changed_when: true
  run_once: true
