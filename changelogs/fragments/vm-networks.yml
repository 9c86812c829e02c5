---
minor_changes:
  - preflight, health - compare VM networks with the hosts' addresses, bridges and MTUs, and with each other. A flaw that the cloud
    already has is a warning (``vm_network_misconfigured``).
  - DHCP - serve ``ROUTES``, follow ``METRIC``, and limit the MTU to what the node carries.
breaking_changes:
  - DHCP - a NIC's attributes take precedence, as in the context. OpenNebula copies ``GATEWAY`` and ``DNS`` into each new NIC. If you
    have changed them in a network, its older NICs get the former values after their VM's next start or migration, and may lose their
    router. After the update, run ``nebula.ha.health``, which lists those VMs. Renew each NIC with ``onevm nic-detach VM NIC_ID`` and
    ``onevm nic-attach VM --network NETWORK --ip ADDRESS``.
bugfixes:
  - Gateways - take no address of a host or router, and add no tunnel to a host's bridge.
  - Gateways - ``UPLINK_STATUS`` reports failures and flaws, ``DNS`` follows ``GATEWAY``, VMs are found in the network's own
    ``SEARCH_DOMAIN``, and an uplink's name may have spaces.
