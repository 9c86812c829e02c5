---
security_fixes:
  - With ansible-core 2.22, credentials in URLs and in further settings of OpenNebula are masked in the hosts' journals, as with 2.19.
  - Preflight no longer writes a login in the URL of ``one_source`` to the hosts' journals or to verbose output.
bugfixes:
  - With ansible-core 2.22, names such as ``oneadmin`` are no longer replaced by ``$REDACTED$`` in the output of ``site``.
