---
breaking_changes:
  - >-
    Former names no longer work. Every playbook lists those in the inventory and in ``-e``, and stops before any change. Rename
    the group ``sunstones`` to ``one_web_hosts``, also in ``group_vars/``, ``--limit``, ``preflight_memory_mb`` and
    ``preflight_disk_mb``. Health's JSON and the metrics keep ``sunstones``.
  - >-
    Rename these variables, also in your own expressions: ``one_call_patience_s`` to ``one_leader_wait_s``,
    ``one_floating_address`` to ``one_virtual_ip``, ``one_images_without_share`` to ``one_allow_local_images``,
    ``vm_failover_at_once`` to ``vm_failover_max_failed_nodes``, ``vm_failover_board`` to ``vm_failover_bmc``,
    ``vm_failover_silence_s`` to ``vm_failover_node_timeout_s``, ``balancer_floating_address`` to ``balancer_virtual_ip``,
    ``balancer_patience_s`` to ``balancer_leader_wait_s``, ``database_kept_folder`` to ``database_dump_dir``,
    ``firewall_floating_address`` to ``firewall_virtual_ip``, ``frontend_forget`` to ``frontend_remove_servers``,
    ``health_agent_outlived_ms`` to ``health_agent_self_fence_ms``, ``health_looks`` to ``health_attempts``,
    ``health_share_belongs_to`` to ``health_storage_owner``, ``health_share_sentinel`` to ``health_storage_sentinel``,
    ``logs_kept`` to ``logs_rotate_count``, ``maintain_move_s`` to ``maintain_migration_timeout_s``, ``preflight_ask_repository``
    to ``preflight_query_repository``, ``preflight_floating_address`` to ``preflight_virtual_ip``, ``preflight_share`` to
    ``preflight_mount_point``, ``remove_confirmed`` to ``remove_confirm``, ``repository_sole`` to ``repository_exclusive``.
  - >-
    If your playbooks call roles, rename ``ROLE_of`` to ``ROLE_stage``. Its values ``machine``, ``machines``, ``verdict``,
    ``ask``, ``address``, ``farewell``, ``make`` and ``settle`` become ``host``, ``hosts``, ``check``, ``confirm``,
    ``virtual_ip``, ``summary``, ``generate`` and ``finish``.
removed_features:
  - >-
    The Python import paths of earlier releases below ``plugins/``. All shared Python is private.
