---
- name: Check the inventory and the hosts
  import_playbook: nebula.ha.preflight

- name: Check an update or an untested series of OpenNebula
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the release's packages
      ansible.builtin.import_role: {name: nebula.ha.repository, tasks_from: check.yml, rolespec_validate: false}

# Before any change, so that an interrupted run leaves the record too.
- name: Record the absent hosts
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Prepare for the return of the absent hosts
      ansible.builtin.import_role: {name: nebula.ha.absence, rolespec_validate: false}

- name: Begin the adoption
  import_playbook: ../adoption_steps/save.yml
