---
- name: Configure time synchronization on a host with its own clock
  hosts: node3
  become: true
  gather_subset: ["!all", virtual]
  roles:
    - role: nebula.ha.common
      vars:
        common_time_sync: true
