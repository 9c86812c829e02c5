---
bugfixes:
  - remove playbook - stop and disable FireEdge or Sunstone on a removed web host.
  - remove playbook - take removed hosts out of VM failover, VM log forwarding and the ``BRIDGE_LIST`` of the Ceph datastores.
  - remove playbook - show the reminder to update the inventory even if the cloud is unhealthy afterwards.
