---
# Puts hosts into maintenance and returns them to service: -e maintain_host=node2, or -e maintain_host=nodes for a whole group. Their VMs
# are live-migrated, and --check shows the targets. For a host whose link loses packets, add -e maintain_bad_link=true.
#
# The selection adds the hosts to the group `maintained`. --limit excludes localhost, so its play may run for any host.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Select the hosts to maintain
  hosts: "{{ 'localhost,all' | nebula.ha.hosts }}"
  connection: local
  run_once: true
  gather_facts: false
  roles:
    - nebula.ha.maintain

- name: Check for an unfinished upgrade
  hosts: "{{ 'frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Refuse to interfere with an upgrade
      ansible.builtin.import_role: {name: nebula.ha.upgrade, tasks_from: refuse.yml, rolespec_validate: false}
      # A host with a bad link harms the cloud until it is taken out, and each call to it takes long.
      when: not maintain_bad_link | default(false) | bool

- name: Maintain hosts one at a time
  hosts: maintained
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles:
    - role: nebula.ha.maintain
      vars:
        maintain_stage: host
