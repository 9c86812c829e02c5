---
- name: Check whether the node has /dev/kvm
  ansible.builtin.stat:
    path: /dev/kvm
    get_checksum: false
    get_mime: false
  register: __kvm_node_kvm
  when: kvm_node_emulation == 'auto'

# A fact, because hostvars lacks the role's defaults.
- name: Collect the node's settings
  ansible.builtin.set_fact:
    __kvm_node_entry:
      name: "{{ kvm_node_name }}"
      vm_mad: "{{ kvm_node_emulation if kvm_node_emulation != 'auto' else 'kvm' if __kvm_node_kvm.stat.exists else 'qemu' }}"
      cluster: "{{ kvm_node_cluster | default(none, true) }}"
      state: "{{ kvm_node_state }}"
      reserved_memory_mb: "{{ kvm_node_reserved_memory_mb | default(none, true) }}"
      wait: "{{ kvm_node_wait_s }}"

# One call for all nodes: by default, sshd drops connections beyond ten at once.
- name: Register the nodes and wait until the zone monitors them
  nebula.ha.host:
    host: "{{ __kvm_node_frontend_address }}"
    port: "{{ kvm_node_port }}"
    hosts: "{{ ansible_play_batch | map('extract', hostvars, '__kvm_node_entry') | select('defined') | list }}"
  delegate_to: "{{ kvm_node_frontend }}"
  run_once: true
  register: __kvm_node_registration

# Without `errors`, the front-end was unreachable, which Ansible counts against the first node only.
- name: Check the node's registration
  ansible.builtin.fail:
    msg: "{{ __kvm_node_registration.errors[kvm_node_name | string] | default(__kvm_node_registration.msg) }}"
  when: __kvm_node_registration.errors is undefined or kvm_node_name | string in __kvm_node_registration.errors
