---
- name: Install the node's packages
  ansible.builtin.include_tasks:
    file: install.yml
    apply:
      tags: [install]
  when: __kvm_node_packages_missing or ansible_facts['packages_outdated'] | default([]) | length > 0
  tags: [install]

# Before libvirt's hook, which runs it.
- name: Install the disk lock
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/disk_lock.yml"

- name: Configure libvirt
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/libvirt.yml"

- name: Size the connection tracking table, and protect the VMs' ports and the monitoring client's files
  nebula.ha.service:
    files: >-
      {{ __kvm_node_files | combine(__kvm_node_networkd_files)
      | combine(__kvm_node_ifupdown_files if 'ifupdown' in ansible_facts['packages'] | default({}) else {}) }}
    units:
      nebula-conntrack:
        restart: [/usr/local/lib/nebula-ha/size-conntrack, /etc/systemd/system/nebula-conntrack.service]
  tags: "{{ 'configure service' | nebula.ha.step_tags }}"
