---
__datastore_path: /var/lib/one/datastores
__datastore_sentinel: /var/lib/one/datastores/.nebula-share

# nofail: booting does not wait for the storage. fg overrides bg, with which mount reports success while the server is down.
# recover_session=clean: a blocklisted CephFS client reconnects, and invalidates the files that it had open for writing (Linux 5.4).
__datastore_options: >-
  {{ ([datastore_options] | select) + ['_netdev', 'nofail', 'x-systemd.mount-timeout=' ~ datastore_timeout_s]
  + (['hard'] if datastore_fstype.startswith('nfs') else []) + (['fg'] if 'bg' in datastore_options.split(',') else [])
  + (['recover_session=clean'] if datastore_fstype == 'ceph' else []) }}

# The kernel names only one of several GlusterFS servers, and may drop trailing slashes.
__datastore_trailing_slashes: (?<=[^:/])/+$
__datastore_parts: "{{ (datastore_source | regex_replace(__datastore_trailing_slashes, '')).split(':/', 1) }}"
__datastore_names: >-
  {{ ['ceph-fuse'] if __one_cephfs else __datastore_parts[0].split(',') | product(__datastore_parts[1:]) | map('join', ':/') }}
# Other types are not compared: a local device may be named by its label, and mount resolves the names of Ceph monitors.
__datastore_source_matches: >-
  {{ not (datastore_fstype is match('nfs|glusterfs') or __one_cephfs)
  or __datastore_mounted.source | regex_replace(__datastore_trailing_slashes, '') in __datastore_names }}
__datastore_ready: "{{ __datastore_mounted.ready and __datastore_source_matches }}"

__datastore_cephfs_directory: /usr/local/lib/nebula-ha/cephfs
__datastore_cephfs_supervisor: "{{ __datastore_cephfs_directory }}/__main__.py"
__datastore_cephfs_watcher: "{{ __datastore_cephfs_directory }}/watcher"
__datastore_volatile_program: "{{ __datastore_cephfs_directory }}/volatile-disks"
__datastore_cephfs_files: >-
  {{ lookup('nebula.ha.program', 'cephfs', directory=__datastore_cephfs_directory,
  launchers={__datastore_cephfs_supervisor: 'supervisor', __datastore_cephfs_watcher: 'watcher',
  __datastore_volatile_program: 'volatile'})
  | combine({'/etc/systemd/system/nebula-cephfs.service': lookup('nebula.ha.template', 'nebula-cephfs.service.j2'),
  '/etc/systemd/system/nebula-cephfs-watcher.service': lookup('nebula.ha.template', 'nebula-cephfs-watcher.service.j2')}) }}

# Whether new volatile disks are RBD images instead of files in CephFS.
__datastore_volatile_in_rbd: >-
  {{ __one_cephfs and 0 in datastore_ids | map('int') and 'keeps_disk_types' | nebula.ha.of_series(unknown=false) }}

__datastore_was_mounted: "{{ __datastore_mounted.source | length > 0 }}"

__datastore_error: >-
  {{ inventory_hostname }} cannot use the shared storage {{ datastore_source }} ({{ datastore_fstype }}):
  {{ (ansible_failed_result.stderr | default(ansible_failed_result.msg, true) | trim).rstrip('.') }}
