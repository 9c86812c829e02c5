---
minor_changes:
  - >-
    A private network with ``UPLINK`` gets a highly available gateway with NAT, DNS and public addresses, if ``one_gateway_uplinks``
    lists that uplink. ``one_vxlan_unicast`` runs VXLAN networks without multicast, and more than 20 of them on a node.
bugfixes:
  - The playbook ``remove`` updates the VM filter, which accepted a removed host's VXLAN packets until the next ``site``.
