---
minor_changes:
  - "``nebula-ha status`` uses the recent results of monitoring and ``site`` if they show a healthy cloud, and gives their age.
    ``--fresh`` runs the checks anyway."
  - While ``site`` waits for a healthy cloud, it lists the problems that it waits for.
  - The health probes, the health agent, the HA manager and the loopback proxy need less CPU time, at the same intervals.
bugfixes:
  - "``nebula-ha status`` no longer reports an outage because web logins are slow, and gives a slow oned more time."
