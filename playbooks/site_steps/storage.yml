---
- name: Deploy Ceph
  hosts: "{{ 'ceph_hosts,frontends,nodes' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Configure the Ceph daemons and pools
      ansible.builtin.import_role: {name: nebula.ha.ceph_cluster, rolespec_validate: false}
    - name: Require writable shared storage
      ansible.builtin.import_role: {name: nebula.ha.preflight, rolespec_validate: false}
      vars:
        preflight_stage: storage
