---
# Client packages for the shared storage, by one_datastore_fstype.
__one_share_packages:
  ceph: [ceph-common]
  fuse.ceph-fuse: [ceph-fuse]
  glusterfs: [glusterfs-client]
  nfs: [nfs-common]
  nfs4: [nfs-common]

__one_web_hosts: "{{ groups['one_web_hosts'] | default([]) }}"

# Whether the cloud runs its own Ceph, and whether that also provides the shared storage.
__one_own_ceph: "{{ 'ceph_hosts' | nebula.ha.staying | length > 0 }}"
__one_cephfs: "{{ __one_own_ceph and 'one_datastore_source' | nebula.ha.setting == 'CephFS' }}"

# The hosts' Ceph client settings, and the UUID of the libvirt secret that holds the key.
__one_ceph_conf: /etc/ceph/nebula-ha.conf
__one_ceph: >-
  {{ {'conf': __one_ceph_conf, 'user': 'one_ceph_user' | nebula.ha.setting, 'pool': 'one_ceph_pool' | nebula.ha.setting}
  if 'one_ceph_monitors' | nebula.ha.setting else {} }}
__one_ceph_secret: "{{ ('nebula.ha ' ~ ('one_ceph_user' | nebula.ha.setting)) | ansible.builtin.to_uuid }}"
# The marker of an unfinished rotation of Ceph's keys (_ceph/rotation.py), and its content if the vault knows of one.
__one_rotation_marker: /var/lib/nebula-ha-ceph-rotation.json
__one_rotation_began: "{{ secrets_rotation_began | default('') if __one_own_ceph else '' }}"
__one_rotation_files: "{{ {__one_rotation_marker: {'began': __one_rotation_began} | to_json} if __one_rotation_began else {} }}"

# Whether the hosts run exporters, for the cloud's own Prometheus or for the site's.
__one_exporters: "{{ 'one_monitoring' | nebula.ha.setting or 'one_prometheus_servers' | nebula.ha.setting | length > 0 }}"
__one_monitoring_switches:
  one_monitoring: "{{ 'one_monitoring' | nebula.ha.setting }}"
  one_prometheus_servers: "{{ 'one_prometheus_servers' | nebula.ha.setting }}"

__one_backups: "{{ 'one_backup_repository' | nebula.ha.setting | length > 0 }}"

__one_proxy: "{{ 'one_http_proxy' | nebula.ha.setting }}"

# Whether --tags and --skip-tags leave all steps and parts of site.yml in this run.
__one_complete_run: "{{ 'all' in ansible_run_tags and ansible_skip_tags | intersect(__one_step_tags + __one_part_tags) | length == 0 }}"
__one_step_tags: [install, configure, service]
__one_part_tags: [hosts, storage, caches, frontends, nodes, web, balancers, resources, backups, monitoring]

# The members that preflight has left out of this run. Hosts that are being removed take no part in preflight.
__one_absent: "{{ __preflight_machines.absent | default([]) if 'leaving' not in group_names else __one_absent_for_others }}"
# Separate, because Ansible compiles __one_absent for each role and host.
__one_absent_for_others: >-
  {{ groups['all'] | map('extract', hostvars) | map(attribute='__preflight_machines.absent', default=[]) | flatten | unique }}
__one_keeps_absent: false
__one_absent_frontends: "{{ __one_absent | select('in', groups['frontends'] | default([])) }}"
__one_absent_ceph_hosts: "{{ __one_absent | select('in', groups['ceph_hosts'] | default([])) }}"

# oned starts a dozen drivers, one after another. A playbook waits this long, and systemd also longer while the start progresses.
__one_oned_start_s: 300
