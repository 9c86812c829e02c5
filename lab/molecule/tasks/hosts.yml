---
# Run one lab command on the scenario's hosts.
- name: "Run the lab command: {{ hosts_verb | join(' ') }}"
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, '-m', 'lab.hosts'] + hosts_verb + ['--inventory', hosts_inventory] }}"
    chdir: "{{ hosts_project }}"
  changed_when: true
  vars:
    hosts_project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    hosts_inventory: "{{ hosts_project }}/{{ lookup('ansible.builtin.env', 'NEBULA_INVENTORY', default='molecule/inventory') }}"
