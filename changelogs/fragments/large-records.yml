---
bugfixes:
  - >-
    A change of an object of several MiB could stop all writes for good. Health now names such a log record, and ``recover`` gets it
    committed. While an object exceeds 1 MiB, ``site`` names it and keeps Raft's timeouts longer, which slows down a failover.
  - database - ``max_allowed_packet`` is 1 GiB for the server, dumps and restores. A running MariaDB gets it without a restart.
  - recover - check that writes commit after the leader was replaced, and do not run ``site`` after a failed repair.
  - phases - a run that fails ends with its errors and the next step, also after a health report.
