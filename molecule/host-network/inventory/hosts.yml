---
# One host as Debian's installer leaves it. nodes.yml makes it a node: the lab reads only this file, and so does not preinstall libvirt.
all:
  hosts:
    host1:
      ansible_host: "{{ lab_subnet | ansible.utils.nthhost(11) }}"
      lab_kernel: own
