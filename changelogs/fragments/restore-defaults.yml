---
security_fixes:
  - >-
    restore - a restore of the control plane revived old passwords, login tokens, second factors, memberships, group
    administrators, and disabled or deleted accounts. Users now keep their current credentials and attributes, and **a deleted
    user returns disabled** until you run ``oneuser enable``. If the database is lost, as with the whole cloud, **all login tokens
    are revoked**, so scripts need new ones.
