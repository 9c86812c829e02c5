---
- name: List the postponed work
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Update the record of absent hosts, and show what waits for them
      ansible.builtin.import_role: {name: nebula.ha.absence, rolespec_validate: false}
      vars:
        absence_stage: finish

    - name: Update the record of the hosts in maintenance
      ansible.builtin.import_role: {name: nebula.ha.maintain, tasks_from: started.yml, rolespec_validate: false}

- name: Report the cloud's health
  import_playbook: nebula.ha.health
  vars:
    health_attempts: 3
    health_settle_s: 180
    health_failures: >-
      {{ groups['frontends'] | map('extract', hostvars) | selectattr('__resources_result.failures', 'defined')
      | map(attribute='__resources_result.failures') | first | default([]) }}
