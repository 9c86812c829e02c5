---
# Pauses VM high availability for the whole cloud, for example during work on the switches: -e pause_ha=true. -e pause_ha=false resumes it.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Pause or resume VM high availability
  hosts: "{{ 'frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Send the request to the HA manager
      ansible.builtin.import_role: {name: nebula.ha.pause, rolespec_validate: false}
