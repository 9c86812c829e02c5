---
minor_changes:
  - pause - new playbook and role, and the commands ``nebula-vm-failover pause`` and ``resume``, to pause VM high availability in the
    whole cloud.
  - shutdown - new playbook and role, and the command ``nebula-vm-failover shutdown``, to shut the whole cloud down gracefully. Its VMs
    return with the power.
  - The shipped inventories set ``vm_failover_mode`` to ``act``. The default is still ``report``.
  - preflight - reject ``vm_failover_watchdog`` without shared storage or if a front-end lacks the setting.
