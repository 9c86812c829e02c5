---
- name: Restore the control plane
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run the role restore (zone)
      ansible.builtin.import_role:
        name: nebula.ha.restore
        rolespec_validate: false
      vars:
        restore_of: zone
