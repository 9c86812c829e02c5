---
# Injects one fault at a time into a healthy cloud, after asking for confirmation (-e drill_confirm=true skips that), and writes the
# measured outages to drill.html.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Run a drill
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Inject faults and measure the outages
      ansible.builtin.import_role: {name: nebula.ha.drill, rolespec_validate: false}
