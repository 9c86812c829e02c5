---
ansible_host: "{{ lab_subnet | ansible.utils.nthhost(11) }}"
one_ceph_disks: [/dev/disk/by-id/virtio-spare1]
