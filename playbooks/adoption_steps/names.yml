---
- name: Name the nodes of an adopted cloud
  hosts: nodes
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Rename the registered hosts
      ansible.builtin.import_role: {name: nebula.ha.kvm_node, rolespec_validate: false}
      vars:
        kvm_node_stage: names
      when: "'one_adopt' | nebula.ha.setting"
