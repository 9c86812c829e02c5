---
# hosts.yml accepts an unresponsive CephFS, so that Ceph can be repaired. Nothing else may run without the storage.
- name: End the role if the shared storage has responded
  ansible.builtin.meta: end_role
  when: not __preflight_storage_hung

- name: Wait until the unresponsive CephFS is writable
  nebula.ha.preflight_facts:
    share: "{{ preflight_mount_point }}"
  register: __preflight_storage
  # The last attempt passes, so that the next task reports the error with its fix.
  until: __preflight_storage.facts.share.writable | default(false) is true or __preflight_storage.attempts >= 8
  retries: 8
  delay: 3

- name: Require a writable CephFS
  ansible.builtin.assert:
    that: __preflight_storage.facts.share.writable | default(false) is true
    fail_msg: >-
      CephFS is unresponsive. Run nebula.ha.site to repair Ceph. If `ceph status` shows no problem, run `systemctl restart nebula-cephfs`
      on this host.
    quiet: true
