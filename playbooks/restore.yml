---
# Restores one VM (-e restore_vm=ID_OR_NAME), the control plane under running VMs (-e restore_control_plane=true), or the whole cloud on
# new hosts (-e restore_cloud=true). --check shows what would be lost. -e restore_confirm=true resumes HA afterwards.
# With restore_vm, -e restore_list=PATH lists files, and -e restore_file=PATH -e restore_to=NEW_FILE fetches one.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Check the request
  hosts: "{{ 'frontends' | nebula.ha.hosts }}"
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: nebula.ha.restore
      vars:
        restore_stage: request

- name: Check for an unfinished upgrade
  hosts: "{{ 'frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Refuse to interfere with an upgrade
      ansible.builtin.import_role: {name: nebula.ha.upgrade, tasks_from: refuse.yml, rolespec_validate: false}
      vars:
        __upgrade_allows_repairs: true

# The file is chosen at parse time, because skipping all tasks of site.yml takes long.
- name: Restore the control plane
  import_playbook: "restore_steps/{{ 'cloud' if restore_cloud | default(false) | bool else 'zone' }}.yml"

- name: Restore images and VMs
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: nebula.ha.restore
      vars:
        restore_stage: data
