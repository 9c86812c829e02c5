---
bugfixes:
  - >-
    A full Raft log, which an idle cloud has after ten weeks, no longer costs writes and elections. The next ``site`` adds indexes and
    restarts each oned once. ``one_log_retention`` now defaults to 50000, and ``one_limit_purge`` to 1000.
  - A stall of a few seconds no longer restarts the leader, or makes a follower appear to have skipped a record.
  - >-
    Health reports a zone that commits nothing (``commits_stalled``) and a follower that has stopped (``replication_stalled``), and
    ``recover`` repairs unreadable log records. A follower that is stalled or far behind serves no reads.
