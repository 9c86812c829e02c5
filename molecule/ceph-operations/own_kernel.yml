---
# A Ceph host with its own kernel, udev and virtio disks, which the inventory lists by kernel device name.
ceph_hosts:
  hosts:
    store5:
      ansible_host: "{{ lab_subnet | ansible.utils.nthhost(15) }}"
      lab_kernel: own
      one_ceph_disks: [/dev/vdb]
      # An emulated host is ten times slower.
      ansible_timeout: 120
      ansible_ssh_args: -o ControlMaster=auto -o ControlPersist=600s -o ServerAliveInterval=30
