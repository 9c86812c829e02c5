---
minor_changes:
  - >-
    ``one_ldap`` has the key ``group_base`` and the schema ``uniquemember``, and users of Active Directory can log in to FireEdge as
    ``name@domain``. Front-ends with ``one_ldap`` get the package ``python3-ldap3``.
  - Health reports ``ldap_group_empty``, ``ldap_group_unusable``, ``ldap_unchecked`` and ``acme_misconfigured``.
bugfixes:
  - Preflight refuses directory groups through which nobody could log in, and ACME settings with which no order could succeed.
  - Users of FreeIPA get their groups when ``base`` is the whole domain.
