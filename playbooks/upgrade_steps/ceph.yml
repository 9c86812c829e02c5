---
# Upgrades the cloud's own Ceph to the release in one_ceph_repository, while the VMs run.
- name: Check that no other upgrade is unfinished
  hosts: "{{ 'frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Refuse to interfere with an upgrade
      ansible.builtin.import_role: {name: nebula.ha.upgrade, tasks_from: refuse.yml, rolespec_validate: false}

- name: Check the inventory and the hosts
  import_playbook: nebula.ha.preflight
  vars: {nebula_phase: Preflight}

- name: Upgrade Ceph
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Install the packages and restart the daemons
      ansible.builtin.import_role: {name: nebula.ha.upgrade_ceph, rolespec_validate: false}

- name: Report the cloud's health
  import_playbook: nebula.ha.health
  vars:
    nebula_phase: Health
    health_attempts: 3
    health_settle_s: 180
