---
minor_changes:
  - Updates - the check of a new release also covers FireEdge, the nodes' script directory, API methods and settings.
  - Series - ``one_untested_series`` accepts a later series than 7.4 if that check is clean.
bugfixes:
  - Updates - ``site`` reports packages that lack ``onecfg upgrade``, instead of counting the configuration as migrated.
security_fixes:
  - >-
    Guards - a node without drivers, a front-end without their ``VERSION``, or a changed FireEdge no longer loses a guard silently.
    Health has the new code ``guard_ineffective``.
