---
# Reports the cloud's health as a table, JSON (-e health_format=json) or HTML (-e health_report=cloud.html), and in the exit status. Changes
# nothing.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Report the cloud's health
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Probe the hosts and the zone
      ansible.builtin.import_role: {name: nebula.ha.health, rolespec_validate: false}
      vars:
        __one_keeps_absent: true # the report covers the hosts that are down
