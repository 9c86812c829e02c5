---
# Upgrades the hosts to the release in upgrade_debian while the VMs run.
#
# The role adds hosts to the groups nebula_debian_*, which select the later plays and give the order of the turns.
- name: Read the state of Debian's upgrade
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Continue an interrupted run, or plan a new one
      ansible.builtin.import_role: {name: nebula.ha.upgrade_debian, rolespec_validate: false}

- name: Finish the turn of an interrupted run
  hosts: "{{ 'nebula_debian_interrupted' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Return the host to service
      ansible.builtin.import_role: {name: nebula.ha.upgrade_debian, tasks_from: turn.yml, rolespec_validate: false}
      vars:
        __upgrade_debian_turn: "{{ __upgrade_debian_plan.interrupted[inventory_hostname] }}"

- name: Check the inventory and the hosts
  import_playbook: nebula.ha.preflight
  vars: {nebula_phase: Preflight}
  when: "'nebula_debian_starts' in groups"

- name: Check the hosts for the new release
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check all hosts, and ask for confirmation
      ansible.builtin.import_role: {name: nebula.ha.upgrade_debian, tasks_from: check.yml, rolespec_validate: false}
      when: "'nebula_debian_starts' in groups or __upgrade_debian_resumes"

- name: Install the new release one host at a time
  hosts: "{{ 'nebula_debian_packages' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Upgrade the host's packages
      ansible.builtin.import_role: {name: nebula.ha.upgrade_debian, tasks_from: turn.yml, rolespec_validate: false}
      vars:
        __upgrade_debian_turn: packages

- name: Upgrade Ceph
  hosts: "{{ 'nebula_debian_configures' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Restart Ceph's daemons on the new release
      ansible.builtin.import_role: {name: nebula.ha.upgrade_debian, tasks_from: ceph.yml, rolespec_validate: false}
      when: __one_own_ceph

# Before the reboots, which need the OSDs of a replaced host. The cloud is not healthy while it has the record.
- name: Apply the inventory to all hosts
  import_playbook: nebula.ha.site
  vars:
    health_stage: report
    health_attempts: 1
    health_failures: []
  when: "'nebula_debian_configures' in groups"

- name: Plan the reboots
  hosts: "{{ 'nebula_debian_finishes' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: List the hosts of the cloud's own Ceph, the leader last
      ansible.builtin.import_role: {name: nebula.ha.upgrade_debian, tasks_from: reboots.yml, rolespec_validate: false}
      vars:
        __one_keeps_absent: true

- name: Reboot one host at a time
  hosts: "{{ 'nebula_debian_reboots' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Reboot the host
      ansible.builtin.import_role: {name: nebula.ha.upgrade_debian, tasks_from: turn.yml, rolespec_validate: false}
      vars:
        __upgrade_debian_turn: reboot

- name: Finish the upgrade
  hosts: "{{ 'nebula_debian_finishes' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Delete the record of the finished upgrade
      nebula.ha.debian_upgrade:
        phase: finished
        step: "{{ __upgrade_debian_plan.step }}"

- name: Report the cloud's health
  import_playbook: ../site_steps/health.yml
  vars: {nebula_phase: Health}
  when: "'nebula_debian_finishes' in groups"
