---
bugfixes:
  - >-
    A front-end whose database has refused or skipped a write no longer serves or leads without it. It dumps its database
    into ``/var/backups/nebula-ha/rebuild`` and copies the leader's, without an operator (workaround ``missed_writes``).
  - >-
    A failed authentication between the front-ends no longer restarts Raft's terms, which could lose writes (workaround
    ``restarted_terms``).
  - >-
    A deposed leader's oned is now restarted even if its health agent restarts at that moment.
  - >-
    A starting oned is no longer killed in place of the leader that ran before it, and the health agent logs the reason of
    each kill.
  - >-
    ``recover`` skips 1000 IDs of VMs and of images when it recovers from one survivor, so that the disks of forgotten ones
    keep their names.
