---
- name: Prepare the hosts
  hosts: one3
  become: true
  gather_facts: false
  tasks:
    - name: Keep packages from starting services, as some administrators do
      ansible.builtin.copy:
        content: "#!/bin/sh\nexit 101\n"
        dest: /usr/sbin/policy-rc.d
        mode: "0755"
