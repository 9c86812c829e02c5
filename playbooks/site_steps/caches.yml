---
- name: Install the session caches
  hosts: caches
  become: true
  gather_facts: false
  tasks:
    - name: Install memcached
      ansible.builtin.import_role: {name: nebula.ha.memcached, rolespec_validate: false}
