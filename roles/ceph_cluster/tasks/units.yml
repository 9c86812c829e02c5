---
# For an upgrade, which must not depend on an earlier run of site with this release of the collection.
- name: Write the drop-ins of Ceph's units, and their programs
  nebula.ha.service:
    files: "{{ __ceph_cluster_files }}"
  when: inventory_hostname in ceph_cluster_hosts

- name: Reload systemd's configuration
  ansible.builtin.systemd_service:
    daemon_reload: true
  when: inventory_hostname in ceph_cluster_hosts and not ansible_check_mode
