---
minor_changes:
  - vm_failover - a node that is down or shutting down gets no new VMs. Its ``RESERVED_CPU`` is ``100%`` until it works again.
  - >-
    vm_failover - a VM in a failure state gets five attempts. A new VM starts on another node if its own is fenced or shutting down.
bugfixes:
  - >-
    vm_failover - interrupted deployments, terminations, undeployments and poweroffs are completed, also after the crash of a driver, and
    a VM whose live migration lost its result is assigned to the node on which it runs.
  - health - a VM whose operation makes no progress is named and does not count as protected, and the remedy suits what its node shows.
  - patches - a termination or an undeployment that fails on its node is completed later (workaround ``lost_stops``).
  - patches - repeating the deployment of a running VM no longer removes its network (workaround ``repeated_deploy``).
  - patches - terminating a failed VM whose node is down deletes its Ceph volumes (workaround ``repeated_delete``).
