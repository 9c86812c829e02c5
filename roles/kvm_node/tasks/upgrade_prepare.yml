---
# A node that still has the old release must be able to start the VMs of an upgraded one that fails.
- name: Install the current hooks of libvirt
  nebula.ha.libvirt_host:
    author: nebula.ha.kvm_node
    user: oneadmin
    hooks: "{{ __kvm_node_hooks }}"
    manage_units: false
