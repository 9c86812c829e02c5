---
argument_specs:
  main:
    short_description: Connect to an existing Ceph cluster for images and VM disks
    description:
      - Configures the Ceph client on front-ends and nodes. The role P(nebula.ha.resources#role) creates the datastore.
    options:
      ceph_monitors:
        description: Addresses or names of the Ceph monitors. If empty, the role does nothing. Defaults to C(one_ceph_monitors).
        type: list
        elements: str
      ceph_user:
        description: The cloud's Ceph user, without the C(client.) prefix. Defaults to the cloud's C(one_ceph_user).
        type: str
      ceph_key:
        description: The Ceph user's key. Defaults to the cloud's C(one_ceph_key).
        type: str
        no_log: true
      ceph_packages:
        description: Packages to install on front-ends and nodes.
        type: list
        elements: str
        default: [ceph-common]
      ceph_node_packages:
        description: Packages that add RBD support to QEMU, for nodes and for front-ends with backups.
        type: list
        elements: str
        default: [qemu-block-extra]
      ceph_nodes:
        description: The nodes. Defaults to the cloud's group C(nodes).
        type: list
        elements: str
