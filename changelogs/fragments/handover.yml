---
bugfixes:
  - A leader whose database is locked, hung or read-only hands over after 10 s, if a quorum of other front-ends can serve. A front-end
    with such a database stays out of the zone until it works again.
  - systemd restarts an HA manager that hangs, and no VM is reported as protected while the leader's is hung or stopped.
