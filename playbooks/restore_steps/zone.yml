---
- name: Restore the control plane
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: nebula.ha.restore
      vars:
        restore_stage: zone
