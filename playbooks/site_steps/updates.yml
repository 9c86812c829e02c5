---
# With -e maintain_update=true, each node is evacuated, gets its system updates, reboots and returns to service.
- name: Update the nodes one at a time
  hosts: "{{ 'nodes,ceph_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  serial: "{{ 1 if maintain_update | default(false) | bool else '100%' }}"
  any_errors_fatal: true
  tasks:
    - name: Update and reboot the host
      ansible.builtin.import_role: {name: nebula.ha.maintain, rolespec_validate: false}
      vars:
        maintain_stage: host
      when: maintain_update | default(false) | bool
