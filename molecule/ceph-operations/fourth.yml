---
# A host that runs only Ceph.
ceph_hosts:
  hosts:
    store4:
      ansible_host: "{{ lab_subnet | ansible.utils.nthhost(14) }}"
      one_ceph_disks: [/dev/disk/by-id/virtio-spare1]
