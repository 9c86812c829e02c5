---
argument_specs:
  main:
    short_description: Mount and protect the datastores' shared storage on front-ends and nodes
    description:
      - Run on all hosts in one play, so that they can verify that they have mounted the same storage.
    options:
      datastore_stage:
        description: C(host) mounts the shared storage, and C(zone) sets the datastore drivers.
        type: str
        choices: [host, zone]
        default: host
      datastore_source:
        description: >-
          Mount source of the shared storage. If empty, nothing is mounted and the drivers are not changed. Defaults to
          C(one_datastore_source).
        type: str
      datastore_fstype:
        description: File system type of the shared storage. Defaults to the cloud's C(one_datastore_fstype).
        type: str
      datastore_options:
        description: >-
          Additional mount options. The options that the role requires are appended and take precedence. Defaults to
          C(one_datastore_options).
        type: str
        no_log: true
      datastore_packages:
        description: >-
          Client packages for the file system. Defaults to the client of O(datastore_fstype) for ceph, fuse.ceph-fuse, glusterfs, nfs and
          nfs4.
        type: list
        elements: str
      datastore_cloud:
        description: >-
          The cloud's identity, stored in a sentinel file on the shared storage. Storage with a different identity is rejected. Defaults to
          C(one_zone_name) and C(one_subnet), as in C(OpenNebula in 192.0.2.0/24).
        type: str
      datastore_timeout_s:
        description: Timeout in seconds for storage operations.
        type: int
        default: 60
      datastore_tm_mad:
        description: Transfer driver of the default datastores on shared storage, C(shared) or C(qcow2). One that is in use keeps its own.
        type: str
        default: shared
      datastore_ids:
        description: IDs of the datastores that get the driver. Defaults to the system, default and files datastores, unless in Ceph.
        type: list
        elements: int
      datastore_address:
        description: Address of the local oned. Defaults to the cloud's C(one_address).
        type: str
      datastore_port:
        description: Port of the local oned. Defaults to the cloud's C(one_rpc_port).
        type: int
