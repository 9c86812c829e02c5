---
# Removes the cloud from all hosts, after asking for confirmation (-e uninstall_confirm=true skips that). It refuses while VMs exist,
# and keeps all data unless -e uninstall_erase names it.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Uninstall the cloud
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Remove the services, packages and files
      ansible.builtin.import_role: {name: nebula.ha.uninstall, rolespec_validate: false}
