---
# Preflight puts front-ends with a foreign zone into this group. Without an adoption, its plays have no hosts.
- name: Begin the adoption
  hosts: "{{ 'nebula_adopting' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Show the plan and save the database
      ansible.builtin.import_role: {name: nebula.ha.adoption, rolespec_validate: false}
      vars:
        adoption_stage: save
