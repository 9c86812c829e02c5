---
minor_changes:
  - Updates - the check of a new release also covers FireEdge, the directory of the nodes' drivers, API methods and settings.
  - Series - ``one_untested_series`` accepts a series of OpenNebula after 7.4, if its packages pass that check.
bugfixes:
  - Updates - ``site`` reports packages that lack ``onecfg upgrade``, instead of counting the configuration as migrated.
security_fixes:
  - >-
    Security workarounds could lose their effect unnoticed: on a node without drivers, on a front-end without the drivers' file
    ``VERSION``, or after a change of FireEdge. The affected operations now fail, or health reports the new code ``guard_ineffective``.
