---
# Validates the inventory and the hosts, and reports all errors at once, each with a fix. Changes nothing; nebula.ha.site runs it first.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Check the inventory
  hosts: "{{ 'localhost' | nebula.ha.hosts }}"
  connection: local
  gather_facts: false
  tasks:
    - name: Validate the groups and variables
      ansible.builtin.import_role: {name: nebula.ha.preflight, rolespec_validate: false}
      vars:
        preflight_stage: inventory

- name: Check the hosts
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the host requirements
      ansible.builtin.import_role: {name: nebula.ha.preflight, rolespec_validate: false}
      vars:
        preflight_stage: hosts
