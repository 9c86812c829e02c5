---
ansible_host: "{{ lab_subnet | ansible.utils.nthhost(13) }}"
one_ceph_disks: [/dev/disk/by-id/virtio-spare1]
