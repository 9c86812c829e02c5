---
# Draws a diagram of the cloud, colored by health: -e topology_file=cloud.svg, or .html.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Draw the topology diagram
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Probe the cloud and write the diagram
      ansible.builtin.import_role: {name: nebula.ha.health, rolespec_validate: false}
      vars:
        health_stage: report
        health_report: "{{ topology_file | default('topology.svg') }}"
