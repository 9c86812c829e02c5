---
# NEBULA_SNAPSHOT names the snapshot that a scenario starts from. Without it, the scenario starts from bare hosts.
# A snapshot that is old or has other product code counts as missing, unless NEBULA_KEEP_SNAPSHOT is set.
- name: Create the scenario's hosts
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    inventory: "{{ project }}/{{ lookup('ansible.builtin.env', 'NEBULA_INVENTORY', default='molecule/inventory') }}"
    snapshot: "{{ lookup('ansible.builtin.env', 'NEBULA_SNAPSHOT') }}"
    prepare: "{{ inventory | dirname }}/prepare.yml"
    keep: "{{ lookup('ansible.builtin.env', 'NEBULA_KEEP_SNAPSHOT') | length > 0 }}"
    from_snapshot: "{{ snapshot in snapshots.stdout_lines }}"
  tasks:
    - name: List the snapshots
      ansible.builtin.command:
        argv: "{{ [ansible_playbook_python, '-m', 'lab.hosts', 'snapshots', '--inventory', inventory] + ([] if keep else ['--current']) }}"
        chdir: "{{ project }}"
      register: snapshots
      changed_when: false

    - name: Create the hosts
      ansible.builtin.include_tasks: tasks/hosts.yml
      vars:
        hosts_verb: "{{ ['create'] + (['--from-snapshot', snapshot] if from_snapshot else []) }}"

    # The scenario `default` saves the snapshot of its hosts. Without one, deploy the cloud and save one here.
    - name: Deploy the cloud if the snapshot is missing
      when: snapshot | length > 0 and not from_snapshot
      block:
        - name: Deploy the cloud
          ansible.builtin.command:
            argv: "{{ ['ansible-playbook', '--inventory', inventory] + ([prepare] if prepare is file else []) + ['playbooks/site.yml'] }}"
            chdir: "{{ project }}"
          changed_when: true

        # Delete first: an outdated snapshot, or one with other secrets, may have the same name.
        - name: Save the snapshot
          ansible.builtin.include_tasks: tasks/hosts.yml
          loop: "{{ ['forget', 'snapshot'] | product([snapshot]) }}"
          loop_control:
            loop_var: hosts_verb

    # SSH responds before the zone has a leader, the storage is mounted and the nodes are monitored.
    - name: Wait until the cloud is healthy after its boot
      ansible.builtin.command:
        argv: [ansible-playbook, --inventory, "{{ inventory }}", playbooks/health.yml]
        chdir: "{{ project }}"
      register: health
      until: health.rc == 0
      retries: 12
      delay: 10
      changed_when: false
      when: snapshot | length > 0
