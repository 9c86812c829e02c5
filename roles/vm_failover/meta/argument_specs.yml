---
argument_specs:
  main:
    short_description: Keep VMs running through node failures, crashes and power losses
    description:
      - Runs on the front-ends and nodes. Needs the keys of the role oneadmin_ssh and the health agents.
    options:
      vm_failover_mode:
        description: >-
          Response to a failed node or VM, C(report), C(act) or C(ignore) (docs/vm-ha.md). Case is
          ignored, and C(on) and C(off) mean C(act) and C(ignore).
        type: str
        # Without choices, which Ansible compares exactly. Preflight checks the value against KEYWORDS in role_options.py.
        default: report
      vm_failover_bmc:
        description: >-
          The node's BMC, set per node (docs/vm-ha.md). Keep the password in the vault.
        type: dict
        default: {}
      vm_failover_node_timeout_s:
        description: Seconds after which an unresponsive node is considered failed.
        type: int
        default: 8
      vm_failover_boot_timeout_s:
        description: >-
          Seconds that a node gets to boot before it is fenced again. After a site-wide power cut, a node is fenced if it is still down
          two thirds of that time after the first one has booted.
        type: int
        default: 900
      vm_failover_max_failed_nodes:
        description: How many nodes may fail at once and still be fenced.
        type: int
        default: 1
      vm_failover_default:
        description: Whether virtual machines without the attribute NEBULA_HA_FAILOVER are protected.
        type: bool
        default: true
      vm_failover_restarts:
        description: How often a VM that keeps failing is started on its node, and then on one other node. From 1 to 8.
        type: int
        default: 3
      vm_failover_gray_failures:
        description: Whether the mode C(act) also routes around a bad link, or takes it or a slow disk out of service.
        type: bool
        default: true
      vm_failover_watchdog:
        description: >-
          Whether a watchdog on each node fences it if no BMC does (docs/watchdog.md).
        type: bool
        default: false
      vm_failover_shared_storage:
        description: >-
          Whether the nodes mount shared storage, for which VM restarts then wait. Defaults to true if the cloud has shared storage.
        type: bool
      vm_failover_ceph:
        description: >-
          The Ceph cluster that blocklists a node without a working BMC: C(conf), C(user) and C(pool). Empty means none. Defaults to the
          cluster of C(one_ceph_monitors) or of the group C(ceph_hosts).
        type: dict
      # Debian 12's fence-agents does not depend on ipmitool, which the IPMI agents run.
      vm_failover_packages:
        description: >-
          Packages to install on the front-ends if any node has a BMC. Defaults to the operating system's fence agents and ipmitool.
        type: list
        elements: str
      vm_failover_nodes:
        description: The nodes. Defaults to the group C(nodes).
        type: list
        elements: str
      vm_failover_frontends:
        description: The front-ends, which confirm a node's failure to each other. Defaults to the group C(frontends).
        type: list
        elements: str
      vm_failover_address:
        description: Address of this front-end's oned. Defaults to C(one_address).
        type: str
      vm_failover_virtual_ip:
        description: The cloud's virtual IP, which is never blocklisted. Defaults to C(one_virtual_ip).
        type: str
      vm_failover_port:
        description: Port of this front-end's oned. Defaults to C(one_rpc_port).
        type: int
