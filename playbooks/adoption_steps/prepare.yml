---
- name: Prepare the adopted front-ends
  hosts: "{{ 'nebula_adopting' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Add the new passwords and hold the virtual IP
      ansible.builtin.import_role: {name: nebula.ha.adoption, rolespec_validate: false}
      vars:
        adoption_stage: prepare
