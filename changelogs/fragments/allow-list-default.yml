---
breaking_changes:
  - >-
    API gate - on 7.4, ``one_allow_list`` now defaults to enforcing the list, also in an adopted cloud and after ``upgrade``
    from 6.10. If the audit log has an unlisted request, or a tenant's object an unlisted value, ``site`` lists them and stops
    before any change. Then set ``one_allow_list: enforce``, with what tenants need in ``one_allow_list_extra``, or
    ``one_allow_list: record``. A cloud that had no API gate has no such log, so set ``record`` for some days if its users
    have clients of their own.
  - >-
    preflight - it stops while OneForm or OneKS is enabled or running on a front-end, because users reach them through the web
    interface, and they bypass the API gate. Disable them, or list their units in ``preflight_ungated_services``.
