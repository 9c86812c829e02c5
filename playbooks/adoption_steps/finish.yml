---
- name: Finish the adoption
  hosts: "{{ 'nebula_adopting' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Apply the firewall and revoke the old passwords
      ansible.builtin.import_role: {name: nebula.ha.adoption, rolespec_validate: false}
      vars:
        adoption_stage: finish
