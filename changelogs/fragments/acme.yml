---
major_changes:
  - >-
    balancer - with ``one_acme_directory``, the load balancers get a certificate for ``one_service_name`` by HTTP-01 or DNS-01, and renew
    it without the controller. Health reports a renewal that keeps failing.
