---
minor_changes:
  - >-
    The command ``nebula-ha`` on every front-end shows the cloud's status and events, and packs a bug report, also without quorum or
    monitoring. It asks all hosts on TCP port 2650. Open that port to the front-ends in any other firewall.
