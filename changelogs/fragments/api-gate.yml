---
security_fixes:
  - >-
    Any user could act as an administrator through OpenNebula's server accounts, and forge the attributes of their own VMs and images.
    Requests of users and guests now pass an API gate on each front-end, which also slows down wrong passwords, and keeps users from
    adding others' VMs to a backup job or removing a NIC's bandwidth limits. SECURITY.md says what to check in an existing cloud.
breaking_changes:
  - >-
    A portal or another program that uses a server account, ``serveradmin`` included, needs its address in ``one_server_accounts``.
    Set that before you run ``site``.
  - >-
    The API refuses ``system.multicall`` and requests of over 4 MiB. A firewall between the cloud's hosts must admit TCP ports 2651 and
    2652 of the front-ends.
