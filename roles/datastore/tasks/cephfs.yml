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
