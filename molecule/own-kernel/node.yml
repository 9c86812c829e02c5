---
nodes:
  hosts:
    node4:
      ansible_host: "{{ lab_subnet | ansible.utils.nthhost(44) }}"
      lab_kernel: own
      # Use libvirt's defaults, without the qemu.conf settings that containers need.
      kvm_node_qemu_conf: {}
      # An emulated host is ten times slower.
      ansible_timeout: 120
      ansible_ssh_args: -o ControlMaster=auto -o ControlPersist=600s -o ServerAliveInterval=30
      health_timeout_s: 60
      kvm_node_wait_s: 600
