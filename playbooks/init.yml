---
# Reads the hosts of -i ADDRESS,ADDRESS,ADDRESS and writes an inventory with its vault, after asking for confirmation
# (-e init_confirm=true skips that). Changes no host and overwrites nothing.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Check the command line
  hosts: "{{ 'localhost' | nebula.ha.hosts }}"
  connection: local
  become: false
  gather_facts: false
  tasks:
    - name: Check the hosts and the directory
      ansible.builtin.import_role: {name: nebula.ha.init, tasks_from: check.yml}

- name: Read the hosts
  hosts: all
  become: true
  gather_facts: false
  any_errors_fatal: true
  roles:
    - nebula.ha.init

- name: Propose an inventory
  hosts: localhost
  connection: local
  become: false
  gather_facts: false
  tasks:
    - name: Choose a layout and addresses
      ansible.builtin.import_role: {name: nebula.ha.init, tasks_from: propose.yml}

- name: Write the inventory
  hosts: localhost
  connection: local
  become: false
  gather_facts: false
  tasks:
    - name: Write the confirmed inventory and its vault
      ansible.builtin.import_role: {name: nebula.ha.init, tasks_from: write.yml}
