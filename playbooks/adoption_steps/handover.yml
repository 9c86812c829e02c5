---
- name: Take over the virtual IP
  hosts: "{{ 'nebula_handover' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Move the virtual IP from the Raft hooks to keepalived
      ansible.builtin.import_role: {name: nebula.ha.adoption, rolespec_validate: false}
      vars:
        adoption_stage: handover
