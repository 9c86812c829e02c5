---
- name: End the role without shared storage
  ansible.builtin.meta: end_role
  when: datastore_source | length == 0
  tags: [service]

- name: Set the transfer driver of the datastores without images and VMs
  nebula.ha.datastore:
    host: "{{ datastore_address }}"
    port: "{{ datastore_port }}"
    ids: "{{ datastore_ids }}"
    template:
      TM_MAD: "{{ datastore_tm_mad }}"
    only_unused: true
    measure: "{{ 'datastore_capacity' | nebula.ha.works_around }}"
  run_once: true
  # The driver needs the shared storage, which a run that skips `configure` has not mounted.
  when: "'configure' not in ansible_skip_tags"
  tags: [service]

# With the patch volatile_disks, this keeps new volatile disks in RBD.
# A disk inherits only the attributes that it lacks, so existing disks stay files. DRIVER must not be set here:
# at a VM's next migration it would replace the format of those files.
- name: Set the disk type of the system datastore
  nebula.ha.datastore:
    host: "{{ datastore_address }}"
    port: "{{ datastore_port }}"
    id: 0
    template:
      DISK_TYPE: "{{ 'RBD' if 'volatile_disks' | nebula.ha.works_around else 'FILE' }}"
      CEPH_CONF: "{{ __one_ceph.conf }}"
      CEPH_SECRET: "{{ __one_ceph_secret }}"
      CEPH_USER: "{{ __one_ceph.user }}"
      POOL_NAME: "{{ __one_ceph.pool }}"
  run_once: true
  when: __datastore_volatile_in_rbd and 'configure' not in ansible_skip_tags
  tags: [service]
