---
# NEBULA_SNAPSHOT names the snapshot that a scenario starts from. Without it, the scenario starts from bare hosts.
- name: Create the scenario's hosts
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    inventory: "{{ project }}/{{ lookup('ansible.builtin.env', 'NEBULA_INVENTORY', default='molecule/inventory') }}"
    snapshot: "{{ lookup('ansible.builtin.env', 'NEBULA_SNAPSHOT') }}"
    from_snapshot: "{{ snapshot in snapshots.stdout_lines }}"
  tasks:
    - name: List the snapshots
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -m, lab.hosts, snapshots, --inventory, "{{ inventory }}"]
        chdir: "{{ project }}"
      register: snapshots
      changed_when: false

    - name: Create the hosts
      ansible.builtin.include_tasks: tasks/hosts.yml
      vars:
        hosts_verb: "{{ ['create'] + (['--from-snapshot', snapshot] if from_snapshot else []) }}"

    # The scenario `default` takes the snapshot. Another scenario that runs without it deploys the zone first, once.
    - name: Deploy the zone if the snapshot is missing
      when: snapshot | length > 0 and not from_snapshot
      block:
        - name: Deploy the zone
          ansible.builtin.command:
            argv: [ansible-playbook, --inventory, "{{ inventory }}", playbooks/site.yml]
            chdir: "{{ project }}"
          changed_when: true

        # Replace any snapshot from another checkout, because its hosts have other passwords.
        - name: Save the snapshot
          ansible.builtin.include_tasks: tasks/hosts.yml
          loop: "{{ ['forget', 'snapshot'] | product([snapshot]) }}"
          loop_control:
            loop_var: hosts_verb
