---
- name: Read the installed release of Ceph
  nebula.ha.ceph_host_info:
    name: "{{ inventory_hostname }}"
  register: __ceph_cluster_present
  when: inventory_hostname in ceph_cluster_hosts

# With the new source, a missing package or the next update would bring the new release to one host at a time.
- name: Refuse a repository with a newer release of Ceph
  ansible.builtin.fail:
    msg: >-
      one_ceph_repository has Ceph {{ __ceph_cluster_offered }}, and the cluster has {{ __ceph_cluster_release }}. Set it back, or first
      run nebula.ha.upgrade -e upgrade_ceph=true
  when: 0 < __ceph_cluster_release < __ceph_cluster_offered
  run_once: true
