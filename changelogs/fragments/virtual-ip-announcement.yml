---
bugfixes:
  - balancer - after the active load balancer had been cut off and reconnected, clients could keep sending to the other one until their ARP
    entry expired.
