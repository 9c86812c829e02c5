---
# Upgrades the cloud to the series in one_version while its VMs run.
#
# The role adds the front-ends to the groups nebula_upgrade_starts and nebula_upgrade_finishes, which select the later plays.
- name: Read the state of the upgrade
  hosts: "{{ 'frontends,one_web_hosts,nodes' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Continue an interrupted run, or plan a new one
      ansible.builtin.import_role: {name: nebula.ha.upgrade, rolespec_validate: false}

- name: Require a healthy cloud
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Probe the hosts and the zone
      ansible.builtin.import_role: {name: nebula.ha.health, rolespec_validate: false}
      vars:
        health_attempts: 3
        health_settle_s: 180
        __health_quiet: true
      when: "'nebula_upgrade_starts' in groups"

- name: Check the inventory and the hosts for the new series
  import_playbook: nebula.ha.preflight
  vars: {nebula_phase: Preflight, __upgrade_running: true}
  when: "'nebula_upgrade_starts' in groups or 'nebula_upgrade_finishes' in groups"

- name: Upgrade the zone
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Rehearse, migrate and start the new zone
      ansible.builtin.import_role: {name: nebula.ha.upgrade, tasks_from: zone.yml, rolespec_validate: false}
      when: "'nebula_upgrade_starts' in groups"

# A play of its own, because after a failure the previous one no longer counts all front-ends among its hosts.
- name: Open the API, or go back
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Read the state of the zone
      ansible.builtin.import_role: {name: nebula.ha.upgrade, tasks_from: read.yml, rolespec_validate: false}
      when: "'nebula_upgrade_starts' in groups and not ansible_check_mode"

    - name: Finish or undo the change of the zone
      ansible.builtin.import_role: {name: nebula.ha.upgrade, tasks_from: settle.yml, rolespec_validate: false}
      when: "'nebula_upgrade_starts' in groups and not ansible_check_mode"

- name: Upgrade the other web hosts
  hosts: "{{ 'one_web_hosts,frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Install the new series
      ansible.builtin.import_role: {name: nebula.ha.upgrade, tasks_from: web.yml, rolespec_validate: false}
      when: "'nebula_upgrade_finishes' in groups and 'frontends' not in group_names"

# The cloud is not healthy while it has the record.
- name: Apply the inventory to all hosts
  import_playbook: nebula.ha.site
  vars:
    __upgrade_running: true
    health_stage: report
    health_attempts: 1
    health_failures: []
  when: "'nebula_upgrade_finishes' in groups"

- name: Finish the upgrade
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Make a backup and delete the record
      ansible.builtin.import_role: {name: nebula.ha.upgrade, tasks_from: end.yml, rolespec_validate: false}
      when: "'nebula_upgrade_finishes' in groups"

- name: Report the cloud's health
  import_playbook: ../site_steps/health.yml
  vars: {nebula_phase: Health}
  when: "'nebula_upgrade_finishes' in groups"
