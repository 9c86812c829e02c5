---
bugfixes:
  - A leader whose database is locked, hung or read-only hands over after 10 s, if a quorum of other front-ends can serve. A front-end
    with such a database stays out of the zone until it works again.
  - systemd restarts an HA manager that hangs, and no VM is reported as protected while the leader's is hung or stopped.
  - The start guard checks the Raft log even if MariaDB restarts meanwhile.
minor_changes:
  - Health reports a hung driver, monitord, keepalived or DHCP server as ``process_hung``, and gives the command that restarts each
    unresponsive service. It counts no VM as protected while the leader's VM or transfer driver hangs.
