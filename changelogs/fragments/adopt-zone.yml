---
minor_changes:
  - >-
    site - an adoption shows its plan with the pauses of the API, saves the database first, replaces weak passwords, and hands the
    virtual IP of Raft hooks over to keepalived.
bugfixes:
  - site - a zone that lists its servers by host name, as one-deploy's does, is no longer stopped on all front-ends at once.
  - site - the operator's ``COMPARE_BINARY`` in ``oned.conf`` is kept.
