---
# Sets up the hosts of the group backup_copy_hosts, which pull a copy of the backups that nobody in the cloud can change.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Check the inventory
  hosts: "{{ 'localhost' | nebula.ha.hosts }}"
  gather_facts: false
  tasks:
    - name: Require a host for the copy
      ansible.builtin.fail:
        msg: The group backup_copy_hosts is empty. Add a host outside the cloud to it.
      when: groups['backup_copy_hosts'] | default([]) | length == 0

- name: Set up the protected copy of the backups
  hosts: "{{ 'backup_copy_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  roles: [nebula.ha.backup_copy]
