---
bugfixes:
  - balancer - a planned stop of keepalived (``maintain``, ``remove``, a reboot) no longer cuts short requests in progress. Open connections
    get 2 seconds to finish before the virtual IP moves.
  - preflight - ``nebula.ha.site --limit balancers`` works when ``one_version`` is not set.
security_fixes:
  - balancer - FireEdge's login cookie has the ``Secure`` attribute, so browsers do not send it over plain HTTP.
