---
# Makes a VM from an OVA, a disk file or a Proxmox VE guest on a front-end (-e import_vm_source=PATH). --check shows the plan.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Import a VM
  hosts: "{{ 'frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Copy the disks and create the VM
      ansible.builtin.import_role: {name: nebula.ha.import_vm, rolespec_validate: false}
