---
- name: Check whether libvirt is installed
  ansible.builtin.stat:
    path: /etc/libvirt/qemu.conf
    get_checksum: false
    get_mime: false
  register: __kvm_node_qemu_conf_file
  when: ansible_check_mode

- name: Install libvirt, QEMU and OpenNebula's node package
  nebula.ha.packages:
    name: "{{ kvm_node_packages }}"
    install_recommends: false
  when:
    - not ansible_check_mode or __kvm_node_qemu_conf_file.stat.exists
    - __kvm_node_packages_missing

- name: Upgrade OpenNebula's node package
  ansible.builtin.include_role:
    name: nebula.ha.repository
    tasks_from: upgrade.yml
  when: ansible_facts['packages_outdated'] | default([]) | length > 0

- name: Show what the first run would do
  ansible.builtin.debug:
    msg: >-
      {{ kvm_node_packages | join(', ') }} would be installed, and {{ inventory_hostname }} would be ready to run VMs.
  changed_when: true
  when: ansible_check_mode and not __kvm_node_qemu_conf_file.stat.exists
