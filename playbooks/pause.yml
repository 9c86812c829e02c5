---
# Pauses VM high availability for the whole cloud, as for work on the switches: -e pause_ha=true. -e pause_ha=false resumes it.
- name: Pause or resume VM high availability
  hosts: frontends
  become: true
  gather_facts: false
  tasks:
    - name: Run the role pause
      ansible.builtin.import_role:
        name: nebula.ha.pause
        rolespec_validate: false
