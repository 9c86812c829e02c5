---
argument_specs:
  main:
    short_description: Configure bonds, VLANs and bridges, with automatic rollback
    description:
      - Applies C(one_bridge) and C(one_interfaces) through ifupdown or systemd-networkd, on one host at a time. A host rolls its change
        back by itself unless the controller confirms it. Hosts without these variables are not touched.
    options:
      host_network_stage:
        description: C(interfaces) configures the host, and C(drivers) stops OpenNebula from deleting bridges.
        type: str
        choices: [interfaces, drivers]
        default: interfaces
      host_network_rollback_s:
        description: Seconds after which a host rolls back an unconfirmed change. Must exceed the switch ports' forwarding delay.
        type: int
        default: 120
      host_network_wait_s:
        description: Seconds without progress to wait for a healthy zone before and after each host. C(0) skips the wait.
        type: int
        default: 300
