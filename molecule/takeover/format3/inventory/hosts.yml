---
# Three hosts that run everything, each with a blank disk for Ceph. resolved.yml only works on groups below `all`.
all:
  children:
    frontends:
      hosts:
        one1: {ansible_host: "{{ lab_subnet | ansible.utils.nthhost(11) }}", one_ceph_disks: [/dev/disk/by-id/virtio-spare1]}
        one2: {ansible_host: "{{ lab_subnet | ansible.utils.nthhost(12) }}", one_ceph_disks: [/dev/disk/by-id/virtio-spare1]}
        one3: {ansible_host: "{{ lab_subnet | ansible.utils.nthhost(13) }}", one_ceph_disks: [/dev/disk/by-id/virtio-spare1]}
    ceph_hosts: {hosts: {one1: {}, one2: {}, one3: {}}}
    nodes: {children: {frontends: {}}}
    sunstones: {children: {frontends: {}}}
    caches: {children: {frontends: {}}}
    balancers: {hosts: {one1: {}, one2: {}}}
