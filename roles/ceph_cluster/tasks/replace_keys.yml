---
# Ceph accepts one key for each user, and checks it whenever a client connects to a monitor. The monitors therefore restart before the
# cloud's key changes, while the VMs can still connect again.
- name: Find the host's monitor
  nebula.ha.ceph_host_info:
    name: "{{ inventory_hostname }}"
  register: __ceph_cluster_info

- name: Replace the administrator's key
  nebula.ha.ceph_keys:
    secret: "{{ __ceph_cluster_secret }}"
    wait: "{{ ceph_cluster_wait_s }}"
  throttle: 1

- name: Keep the OSDs and the cloud's clients connected to their monitors
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/hold_monitors.yml"
  vars:
    __ceph_cluster_holding: [osd, "{{ __ceph_cluster_cloud_user }}"]

- name: Write the monitors' new key
  nebula.ha.text_files:
    secret_files: "{{ {__ceph_cluster_monitor_keyring: {'content': __ceph_cluster_monitor_key, 'owner': 'ceph', 'group': 'ceph'}} }}"
  when: __ceph_cluster_info.monitor | length > 0

# Monitors with different keys form no quorum. I/O continues for the seconds without one.
- name: Restart all monitors together
  nebula.ha.service:
    units: "{{ {'ceph-mon@' ~ inventory_hostname ~ '.service': {'at_once': true, 'restart': [__ceph_cluster_monitor_keyring]}} }}"
  when: __ceph_cluster_info.monitor | length > 0

- name: Replace the keys of the host's daemons
  nebula.ha.ceph_keys:
    secret: "{{ __ceph_cluster_secret }}"
    # The monitors create the unused bootstrap users themselves, and each can create further keys.
    users: >-
      {{ ['osd', 'mds', 'mgr', 'rbd', 'rbd-mirror', 'rgw'] | map('regex_replace', '^', 'client.bootstrap-') | list
      + ['mgr.' ~ inventory_hostname, 'mds.' ~ inventory_hostname] }}
    wait: "{{ ceph_cluster_wait_s }}"

- name: Write the keyrings, and restart the manager and the metadata server
  nebula.ha.service:
    secret_files: "{{ __ceph_cluster_derived_keyrings }}"
    units: >-
      {{ {'ceph-mgr@' ~ inventory_hostname ~ '.service': __ceph_cluster_restart}
      | combine({'ceph-mds@' ~ inventory_hostname ~ '.service': __ceph_cluster_restart} if __one_cephfs else {})
      if __ceph_cluster_runs_monitor else {} }}
  vars:
    __ceph_cluster_restart: {at_once: true, restart: "{{ __ceph_cluster_daemon_keyrings | list }}"}

- name: Replace the keys of the OSDs one host at a time
  nebula.ha.ceph_keys:
    secret: "{{ __ceph_cluster_secret }}"
    osds: true
    wait: "{{ ceph_cluster_wait_s }}"
  throttle: 1

- name: Let the OSDs leave a silent monitor again
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/hold_monitors.yml"
  vars:
    __ceph_cluster_holding: ["{{ __ceph_cluster_cloud_user }}"]

- name: Wait until the pools and the file system serve
  nebula.ha.ceph_cluster:
    pools: "{{ __ceph_cluster_pools }}"
    file_system: "{{ __ceph_cluster_file_system }}"
    wait: "{{ ceph_cluster_wait_s }}"
  run_once: true

- name: Replace the cloud's key
  nebula.ha.ceph_keys:
    secret: "{{ __ceph_cluster_secret }}"
    users: ["{{ __ceph_cluster_cloud_user }}"]
    wait: "{{ ceph_cluster_wait_s }}"
  run_once: true
