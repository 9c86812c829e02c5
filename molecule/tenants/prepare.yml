---
- name: Prepare the site's servers
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Start slapd, Samba and pebble
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -m, lab.services, molecule/hyperconverged/inventory]
        chdir: "{{ playbook_dir }}/../.."
      changed_when: true
