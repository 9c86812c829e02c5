---
# The first phases of site.yml, which every host gets.
- name: Check the inventory and the hosts
  ansible.builtin.import_playbook: nebula.ha.preflight

- name: Install base packages, chrony and the firewall
  hosts: nodes
  become: true
  gather_facts: false
  roles:
    - role: nebula.ha.update_policy
    - role: nebula.ha.common
    - role: nebula.ha.firewall
