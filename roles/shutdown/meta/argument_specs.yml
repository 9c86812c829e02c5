---
argument_specs:
  main:
    short_description: Shut the whole cloud down gracefully
    description:
      - Runs on all hosts of the cloud in one play. Needs the role vm_failover.
    options:
      shutdown_confirm:
        description: Whether to skip the confirmation prompt.
        type: bool
        default: false
      shutdown_timeout_s:
        description: Seconds for all VMs to shut down.
        type: int
        default: 180
      shutdown_host_timeout_s:
        description: Seconds to wait for a node or another host to go down, before the front-ends and the Ceph hosts follow anyway.
        type: int
        default: 300
