---
breaking_changes:
  - >-
    ``one_server_accounts`` - an address with a prefix length, such as ``192.0.2.201/24``, is refused, because it let the whole subnet act as an
    administrator. Write the address alone. Networks stay valid, and preflight warns if VMs get addresses in them.
bugfixes:
  - >-
    ``nebula-ha audit`` - an entry names the server account of a portal, and ``--user`` finds it. ``--since`` reads ``20261231`` as a date and ``6M`` as
    months, refuses ambiguous numbers such as ``2026``, and states the period.
