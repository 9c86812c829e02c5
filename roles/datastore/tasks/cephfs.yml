---
# A running client is never restarted, because VMs have files open. Its options change at the next reboot.
- name: Start the CephFS client
  nebula.ha.service:
    files: "{{ __datastore_cephfs_files }}"
    units:
      nebula-cephfs: {restart: ["{{ __datastore_cephfs_supervisor }}"]}
  register: __datastore_client

- name: Start the watcher for a CephFS client whose supervisor is outdated
  nebula.ha.service:
    units:
      # It ends at once if the client is already blocklisted or rejected.
      nebula-cephfs-watcher: {enabled: false, wait: false, at_once: true, restart: ["{{ __datastore_cephfs_watcher }}"]}
  when: __datastore_client.restart | default([]) | length > 0

# The drivers on a front-end, and their copy on a registered node.
- name: Find the kvmrc files that lack the migration option
  ansible.builtin.command: >-
    grep --files-with-matches --line-regexp --no-messages '#MIGRATE_OPTIONS=--unsafe'
    /var/lib/one/remotes/etc/vmm/kvm/kvmrc {{ 'node_scripts' | nebula.ha.of_series }}/etc/vmm/kvm/kvmrc
  register: __datastore_kvmrc
  changed_when: false
  check_mode: false
  # Exit status 1 means no match, and 2 a missing file.
  failed_when: __datastore_kvmrc.rc not in [0, 1, 2]

# libvirt 9.0 does not recognize ceph-fuse as shared storage, though its caches are coherent. An operator's own options are kept.
- name: Allow the live migration of VMs with disks in CephFS
  ansible.builtin.replace:
    path: "{{ item }}"
    regexp: ^#MIGRATE_OPTIONS=--unsafe$
    replace: MIGRATE_OPTIONS=--unsafe
  loop: "{{ __datastore_kvmrc.stdout_lines }}"
