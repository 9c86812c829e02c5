---
- name: Check whether libvirt is installed
  ansible.builtin.stat:
    path: /etc/libvirt/qemu.conf
    get_checksum: false
    get_mime: false
  register: __kvm_node_qemu_conf_file
  when: ansible_check_mode and kvm_node_of == 'machine'
  tags: ["{{ ['install', 'configure', 'service'] | difference(ansible_skip_tags) }}"]

- name: Install the node's packages
  ansible.builtin.import_tasks: install.yml
  when: kvm_node_of == 'machine'
  tags: [install]

- name: Configure libvirt
  ansible.builtin.import_tasks: configure.yml
  when:
    - kvm_node_of == 'machine'
    - not ansible_check_mode or __kvm_node_qemu_conf_file.stat.exists
  tags: ["{{ ['configure', 'service'] | difference(ansible_skip_tags) }}"]

- name: Add the node to the zone
  ansible.builtin.import_tasks: register.yml
  when: kvm_node_of == 'zone'
  tags: [service]

- name: Remove the node from the zone
  ansible.builtin.import_tasks: leave.yml
  when: kvm_node_of == 'leave'
  tags: [service]
