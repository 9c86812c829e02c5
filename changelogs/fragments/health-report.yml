---
minor_changes:
  - health - the report says if backups or alerts are not set up, and ``site`` gives the cloud 180 s to settle (``health_settle_s``).
bugfixes:
  - health - a check that times out is reported as ``web_timeout`` or ``probe_timeout``, not as lost sessions or a broken service.
  - health - the remedy with ``onevm updateconf`` has ``--append``, without which the VM loses its other settings.
