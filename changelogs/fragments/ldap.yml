---
minor_changes:
  - >-
    ``one_ldap`` lets users of LDAP and Active Directory log in, with verified TLS, several servers, and directory groups mapped to the
    cloud's groups. Health reports ``ldap_unavailable``, ``ldap_server_failed`` and ``ldap_group_missing``.
