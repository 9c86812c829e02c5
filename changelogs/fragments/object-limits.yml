---
security_fixes:
  - >-
    API gate - no request may leave an object larger than 512 KiB, because a much larger one stopped all writes. Larger objects can
    still be used, shrunk and deleted.
  - >-
    API gate - users no longer see the secrets of datastores, marketplaces, hosts, clusters and networks, and get no encrypted value
    decrypted that is not theirs. SECURITY.md lists the secrets to replace if untrusted users had accounts.
breaking_changes:
  - >-
    API gate - outside the group oneadmin, a user may own 1,000 templates, and as many objects of each other kind without a quota. Set
    ``api_gate_objects_per_user`` for more. All security groups of one such user may have about 1,100 rules, and the attributes that VMs
    copy from images and networks 2 KiB.
  - >-
    API gate - outside the group oneadmin, a new ``CONTEXT/PASSWORD`` is refused if it has the form of an encrypted value, as the Base64
    of 16, 32 or 48 bytes has. Add a character such as a dot. Names cannot contain ``^``.
