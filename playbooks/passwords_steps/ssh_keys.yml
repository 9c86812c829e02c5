---
- name: Replace oneadmin's SSH keys
  hosts: "{{ 'frontends,nodes,one_web_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Give each host a new key pair
      ansible.builtin.import_role: {name: nebula.ha.oneadmin_ssh, tasks_from: replace.yml, rolespec_validate: false}
