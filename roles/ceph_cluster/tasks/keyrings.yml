---
- name: Create the directories of the manager and the metadata server
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: ceph
    group: ceph
    mode: "0750"
  loop: "{{ __ceph_cluster_daemon_users | list }}"

- name: Write the keyrings of the daemons and the administrator
  ansible.builtin.copy:
    content: "{{ item.value | nebula.ha.ceph_keyring(__ceph_cluster_secret) }}"
    dest: "{{ item.key }}"
    owner: "{{ 'root' if item.value == 'client.admin' else 'ceph' }}"
    mode: "0600"
  loop: "{{ __ceph_cluster_keyrings | dict2items }}"
  no_log: true
