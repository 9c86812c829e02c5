---
minor_changes:
  - roles - public roles have a ``main`` argument spec again, so Ansible validates their variables when your own playbook calls them.
    Inline role parameters must be options of that spec; pass other variables with ``vars``.
  - roles - ``one``, ``rolling_restart``, ``uploads`` and ``vm_logs`` are marked as internal.
bugfixes:
  - preflight - accept ``vm_failover_mode`` in any case, and as ``on`` or ``off``, as the role does.
  - roles - the READMEs show each default exactly as the role has it.
