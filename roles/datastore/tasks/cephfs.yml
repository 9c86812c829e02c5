---
# A running client is never restarted, because VMs have files open. Changes take effect at the next reboot.
- name: Start the CephFS client
  nebula.ha.service:
    files: "{{ __datastore_cephfs_files }}"
    obsolete: ["{{ __datastore_cephfs_directory }}/lib-*"]
    units:
      nebula-cephfs: {}

- name: Wait until CephFS is mounted
  ansible.builtin.command: findmnt --mountpoint {{ __datastore_path }}
  register: __datastore_cephfs
  until: __datastore_cephfs.rc == 0
  retries: "{{ datastore_timeout_s }}"
  delay: 1
  changed_when: false
  when: not __datastore_was_mounted and not ansible_check_mode

- name: Find the settings of OpenNebula's KVM driver
  ansible.builtin.stat:
    path: "{{ item }}"
    get_checksum: false
    get_mime: false
  # The front-ends' copy, and the one that OpenNebula has made on a registered node.
  loop: [/var/lib/one/remotes/etc/vmm/kvm/kvmrc, /var/tmp/one/etc/vmm/kvm/kvmrc]
  register: __datastore_kvmrc

# libvirt 9.0 does not recognize ceph-fuse as shared storage, though its caches are coherent. An operator's own options are kept.
- name: Allow the live migration of VMs with volatile disks
  ansible.builtin.replace:
    path: "{{ item }}"
    regexp: ^#MIGRATE_OPTIONS=--unsafe$
    replace: MIGRATE_OPTIONS=--unsafe
  loop: "{{ __datastore_kvmrc.results | selectattr('stat.exists') | map(attribute='item') }}"
