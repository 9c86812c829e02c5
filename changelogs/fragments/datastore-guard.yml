---
security_fixes:
  - >-
    frontend, backup - any user could copy another user's backup into an image, and run commands as oneadmin through an image's ``PATH`` and
    other attributes. ``site`` now puts a guard in front of OpenNebula's datastore driver, which restarts the front-ends one at a time.
    SECURITY.md describes what was exposed.
