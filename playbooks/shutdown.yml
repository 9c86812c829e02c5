---
# Powers off all VMs and then all hosts of the cloud, after asking for confirmation (-e shutdown_confirm=true skips that). The VMs
# restart when the hosts are powered on again.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Shut the cloud down
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Power off the VMs and hosts
      ansible.builtin.import_role: {name: nebula.ha.shutdown, rolespec_validate: false}
