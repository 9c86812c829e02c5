---
argument_specs:
  main:
    short_description: Mount and protect the datastores' shared storage on front-ends and nodes
    description:
      - Run on all hosts in one play, so that they can verify that they have mounted the same storage.
    options:
      datastore_of:
        description: The stage to run. C(machine) mounts the shared storage, and C(zone) sets the datastore drivers.
        type: str
        choices: [machine, zone]
        default: machine
      datastore_source:
        description: Mount source of the shared storage. If empty, nothing is mounted and the drivers are not changed.
        type: str
        default: !unsafe "{{ 'one_datastore_source' | nebula.ha.setting }}"
      datastore_fstype:
        description: File system type of the shared storage.
        type: str
        default: !unsafe "{{ 'one_datastore_fstype' | nebula.ha.setting }}"
      datastore_options:
        description: Additional mount options. The options that the role requires are appended and take precedence.
        type: str
        no_log: true
        default: !unsafe "{{ 'one_datastore_options' | nebula.ha.setting }}"
      datastore_packages:
        description: Client packages for the file system. There are defaults for ceph, glusterfs, nfs and nfs4.
        type: list
        elements: str
        default: !unsafe "{{ __one_share_packages[datastore_fstype] | default([]) }}"
      datastore_cloud:
        description: The cloud's identity, stored in a sentinel file on the shared storage. Storage with a different identity is rejected.
        type: str
        default: !unsafe "{{ ['one_zone_name' | nebula.ha.setting, 'one_subnet' | nebula.ha.setting] | select | join(' in ') }}"
      datastore_timeout_s:
        description: Timeout in seconds for storage operations.
        type: int
        default: 60
      datastore_tm_mad:
        description: Transfer driver of the zone's default datastores on shared storage, C(shared) or C(qcow2).
        type: str
        default: shared
      datastore_ids:
        description: IDs of the datastores that get the driver. Defaults to the system, default and files datastores, unless in Ceph.
        type: list
        elements: int
        default: !unsafe "{{ [0, 2] if 'one_ceph_datastore' | nebula.ha.setting == 'default' else [0, 1, 2] }}"
      datastore_address:
        description: Address of the local oned.
        type: str
        default: !unsafe "{{ 'one_address' | nebula.ha.setting }}"
      datastore_port:
        description: Port of the local oned.
        type: int
        default: !unsafe "{{ 'one_rpc_port' | nebula.ha.setting }}"
