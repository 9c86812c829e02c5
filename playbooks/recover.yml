---
# Shows a repair plan for the problems that nebula.ha.health reports and applies it; --check shows only the plan. After a permanent loss of
# quorum, recovers the zone from one front-end: -e recover_survivor=NAME.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Check for an unfinished upgrade
  hosts: "{{ 'frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Refuse to interfere with an upgrade
      ansible.builtin.import_role: {name: nebula.ha.upgrade, tasks_from: refuse.yml, rolespec_validate: false}
      vars:
        __upgrade_allows_repairs: true

- name: Show the repair plan
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Probe the cloud and plan the repairs
      ansible.builtin.import_role: {name: nebula.ha.health, rolespec_validate: false}
      vars:
        health_stage: plan

# Unreachable front-ends leave this play and are added to the group `recover_missing`.
- name: Repair the zone
  hosts: frontends
  become: true
  gather_facts: false
  tasks:
    - name: Recover the reachable front-ends
      ansible.builtin.import_role: {name: nebula.ha.recover, rolespec_validate: false}

- name: Apply the inventory to all hosts
  import_playbook: nebula.ha.site
  when: not ansible_check_mode and ('recover_missing' not in groups or 'recover_quorate' in groups)
