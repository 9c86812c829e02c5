---
minor_changes:
  - health - report how many VMs are protected and which nodes must not fail, and name each unprotected or down VM with reason and
    remedy. The JSON has the new key ``protection``.
  - health - with ``vm_failover_mode`` set to ``act``, a VM that is down, a stopped HA manager or an unresponsive VM agent makes the
    cloud degraded, so ``health`` and ``site`` exit with an error. Unprotected VMs are advice.
  - vm_failover - ``nebula-vm-failover status [--json]`` shows the protection of the VMs on any front-end.
