---
# The part of site.yml that manages Ceph's disks.
- name: Check the inventory and the hosts
  ansible.builtin.import_playbook: nebula.ha.preflight

- name: Deploy Ceph
  hosts: ceph_hosts
  become: true
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: nebula.ha.ceph_cluster
    - role: nebula.ha.preflight
      preflight_stage: storage
