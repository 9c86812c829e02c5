---
- name: Read the node's new release
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", distribution]

- name: Install the parts of QEMU that the new release packages separately
  nebula.ha.packages:
    name: "{{ kvm_node_packages }}"
    install_recommends: false

- name: Configure libvirt, AppArmor and the firmware for the new release
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/libvirt.yml"

- name: Restart libvirt and the monitoring client on the new release
  ansible.builtin.command:
    argv: [sh, -s]
    stdin: "{{ lookup('ansible.builtin.file', 'restart-replaced') }}"
  register: __kvm_node_restarted
  changed_when: __kvm_node_restarted.stdout | length > 0
