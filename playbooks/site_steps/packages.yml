---
- name: Install OpenNebula and dependencies
  hosts: "{{ 'frontends,one_web_hosts,nodes' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Add the package repository and install from it
      ansible.builtin.import_role: {name: nebula.ha.repository, rolespec_validate: false}
      vars:
        repository_installs: true

- name: Distribute oneadmin's SSH keys
  hosts: "{{ 'frontends,nodes,one_web_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Update the authorized keys and known hosts
      ansible.builtin.import_role: {name: nebula.ha.oneadmin_ssh, rolespec_validate: false}

# After /etc/hosts and the SSH keys, by which oned reaches a node under its new name, and before the zone changes.
- name: Name the nodes of an adopted cloud
  import_playbook: ../adoption_steps/names.yml
