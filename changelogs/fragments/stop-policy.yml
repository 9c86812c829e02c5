---
minor_changes:
  - nebula-ha - ``events`` shows every kill of oned as ``Killing oned, because REASON.``
  - vm_failover - a leader that steps down for Ceph waits 5 minutes, doubling each time, before it does so again.
  - health_agent - the restart of a follower whose database hangs backs off in the same way.
bugfixes:
  - >-
    health_agent - oned is no longer killed after 10 s because it or its database is slow. A slow follower keeps running,
    and a slow leader hands over once it has been unable to serve for 120 s more than it has served.
  - vm_failover - a leader that is blocklisted in Ceph no longer steps down while HA is paused.
