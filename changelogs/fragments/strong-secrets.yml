---
security_fixes:
  - >-
    The secrets that OpenNebula generates are weak. ``site`` now replaces serveradmin's password once, which restarts OneFlow, OneGate and
    the web interface and ends all web sessions. Update your own copies of that password. ``passwords`` rotates it with oneadmin's:
    run that after the update if untrusted users have accounts.
  - >-
    New clouds get a strong ``one_key``, and the HA manager uses strong login tokens. A user's ``TOKEN_PASSWORD`` is replaced unless a VM's
    OneGate token depends on it.
