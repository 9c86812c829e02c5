---
# The first phases of site.yml, for the host with its own kernel.
- name: Check the inventory and the hosts
  ansible.builtin.import_playbook: nebula.ha.preflight

- name: Install base packages, chrony and the firewall
  hosts: node4
  become: true
  gather_facts: false
  tasks:
    - name: Run the role update_policy
      ansible.builtin.import_role:
        name: nebula.ha.update_policy
        rolespec_validate: false
    - name: Run the role common
      ansible.builtin.import_role:
        name: nebula.ha.common
        rolespec_validate: false
    - name: Run the role firewall
      ansible.builtin.import_role:
        name: nebula.ha.firewall
        rolespec_validate: false
