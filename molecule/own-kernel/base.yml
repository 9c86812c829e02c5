---
# The first phases of site.yml, for the host with its own kernel.
- name: Check the inventory and the hosts
  ansible.builtin.import_playbook: nebula.ha.preflight

- name: Install base packages, chrony and the firewall
  hosts: node4
  become: true
  gather_facts: false
  tasks:
    - name: Configure automatic updates
      ansible.builtin.import_role:
        name: nebula.ha.update_policy
        rolespec_validate: false
    - name: Install the base packages and chrony
      ansible.builtin.import_role:
        name: nebula.ha.common
        rolespec_validate: false
    - name: Configure the firewall
      ansible.builtin.import_role:
        name: nebula.ha.firewall
        rolespec_validate: false
