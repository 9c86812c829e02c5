---
minor_changes:
  - >-
    preflight - warns of every address in ``one_server_accounts``, ``one_trusted_sources`` or ``one_prometheus_servers`` that
    a VM can lease.
  - nebula-ha unlisted - also lists the templates, an administrator's included, whose variables the API gate would refuse to tenants.
bugfixes:
  - >-
    API gate - clients can create a VM from a copy of a template, with its encrypted password or ``TEMPLATE_ID``, as Cluster API, fog and
    Foreman do. OneFlow can create a router from a template with prices, and a reservation with a VLAN can be updated.
  - >-
    API gate - admits remarks in vectors, more tags, guests' settings in ``NIC_DEFAULT``, and more characters in kernel options, searches,
    scheduled snapshots' names and typed passwords. Refusals name their cause, and offer no addition to the list that oned would overrule.
  - API gate - refuses a typed ``NIC/IP6_GLOBAL`` or ``DISK/POOL_NAME``, and the like, which it used to remove silently.
  - Python - ``plugins.filter.NAME`` has its class ``FilterModule`` again.
security_fixes:
  - API gate - refuses further ways to have another user's encrypted value decrypted, and a malformed search that oned does not check.
