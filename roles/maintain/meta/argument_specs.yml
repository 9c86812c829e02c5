---
argument_specs:
  main:
    short_description: Put hosts into maintenance and return them to service
    description:
      - Used by nebula.ha.maintain, which handles one host at a time.
    options:
      maintain_host:
        description: The hosts or groups to maintain, separated by commas.
        type: list
        elements: str
        default: []
      maintain_stage:
        description: C(choose) selects the hosts, and C(host) maintains one host.
        type: str
        choices: [choose, host]
        default: choose
      maintain_reboot:
        description: Whether to reboot the host. Otherwise the run waits until the operator types done.
        type: bool
        default: false
      maintain_update:
        description: Whether to install all updates and reboot.
        type: bool
        default: false
      maintain_bad_link:
        description: Whether to stop the host's services before its VMs migrate, and leave it out of service. Use it for a bad link.
        type: bool
        default: false
        version_added: 0.10.0
      maintain_done:
        description: Whether the work is already done, so that the host is only returned to service.
        type: bool
        default: false
      maintain_return:
        description: Whether the VMs that leave a node migrate back when it is in service again.
        type: bool
        default: false
      maintain_wait_s:
        description: Seconds without progress to wait for a healthy zone and for Ceph, before and after the maintenance.
        type: int
        default: 300
      maintain_migration_timeout_s:
        description: Seconds after which a VM's migration is aborted, even if it makes progress. 0 is no limit.
        type: int
        default: 0
      maintain_migration_stall_s:
        description: Seconds without progress after which a VM's migration is aborted. Defaults to the cloud's C(one_migration_stall_s).
        type: int
      maintain_operation_wait_s:
        description: Seconds to wait for operations on VMs and images before the leader's oned stops. 0 interrupts them.
        type: int
        default: 3600
      maintain_reboot_timeout_s:
        description: Seconds for a host to shut down and boot.
        type: int
        default: 1800
      maintain_silence_s:
        description: Seconds after which a host that has not returned to service raises alerts again.
        type: int
        default: 14400
      maintain_frontends:
        description: Name and endpoint of the zone's servers. Defaults to the hosts of the group C(frontends) with C(one_rpc_port).
        type: list
        elements: dict
      maintain_balancers:
        description: Hosts that may hold the virtual IP. Defaults to the cloud's group C(balancers).
        type: list
        elements: str
      maintain_nodes:
        description: Hosts that run VMs. Defaults to the cloud's group C(nodes).
        type: list
        elements: str
