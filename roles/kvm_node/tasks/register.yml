---
- name: Check whether the node has /dev/kvm
  ansible.builtin.stat:
    path: /dev/kvm
    get_checksum: false
    get_mime: false
  register: __kvm_node_kvm
  when: kvm_node_emulation == 'auto'

- name: Register the node and wait until the zone monitors it
  nebula.ha.host:
    host: "{{ __kvm_node_frontend_address }}"
    port: "{{ kvm_node_port }}"
    name: "{{ kvm_node_name }}"
    vm_mad: "{{ __kvm_node_vm_mad }}"
    cluster: "{{ kvm_node_cluster | default(none, true) }}"
    state: "{{ kvm_node_state }}"
    reserved_memory_mb: "{{ kvm_node_reserved_memory_mb or omit }}"
    wait: "{{ kvm_node_wait_s }}"
  vars:
    __kvm_node_vm_mad: "{{ kvm_node_emulation if kvm_node_emulation != 'auto' else 'kvm' if __kvm_node_kvm.stat.exists else 'qemu' }}"
  delegate_to: "{{ kvm_node_frontend }}"
