---
# QEMU and ceph-fuse read Ceph's key only when they start. libvirt writes a VM's PID file at that time.
- name: Find the VMs that have Ceph's old key, and an interrupted evacuation
  ansible.builtin.shell: |
    test ! -e {{ __passwords_marker }} || echo interrupted
    test ! -d /run/libvirt/qemu || find /run/libvirt/qemu -maxdepth 1 -name 'one-*.pid' ! -newer {{ __passwords_keyring }}
  register: __passwords_stale_vms
  changed_when: false

- name: Check whether the CephFS client has Ceph's old key
  nebula.ha.service:
    units: {nebula-cephfs.service: {restart: ["{{ __passwords_keyring }}"]}}
  register: __passwords_cephfs
  when: __one_cephfs

- name: Restart the host's Ceph clients
  ansible.builtin.include_tasks: restart_ceph_clients.yml
  when: __passwords_stale_vms.stdout | length > 0 or __passwords_cephfs.restart | default([]) | length > 0
