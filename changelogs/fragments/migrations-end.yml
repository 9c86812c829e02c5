---
minor_changes:
  - Live migrations use auto-converge (``one_migration_auto_converge``) and can be limited (``one_migration_bandwidth_mb``). ``site``
    applies both to existing nodes.
  - maintain - migrations show their progress, and are aborted after ``maintain_migration_stall_s`` without any.
    ``maintain_migration_timeout_s`` no longer has a default limit, and aborts the migration if you set one.
  - maintain - ``maintain_reboot_timeout_s`` gives a host 30 minutes to shut down and boot.
  - Before they stop the leader, ``maintain``, ``site``, ``passwords`` and ``remove`` wait for operations on VMs and images
    (``maintain_operation_wait_s``, ``frontend_operation_wait_s``).
  - Rebalancing starts no migration while another one runs in the cluster.
  - A node that is powered off shuts its VMs down in parallel, and ``shutdown`` waits ``shutdown_host_timeout_s`` for it.
bugfixes:
  - maintain - a failed run enables the node, aborts its migration and ends the alert silence, or reports what it has left.
  - shutdown - ``shutdown_timeout_s`` above 180 takes effect.
