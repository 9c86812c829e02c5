---
minor_changes:
  - preflight - refuses settings of the wrong type, and values that YAML has changed, such as ``20:21``. It warns of keys that resemble
    known ones.
  - resources - ``QUOTA`` takes the attributes that ``QUOTA_VM_ATTRIBUTE`` lists, and a security group's rule takes ``0.0.0.0/0``.
bugfixes:
  - resources - an account's ``VM_QUOTA`` or ``VM`` had no effect. The next ``site`` enforces these limits.
  - init - handles hot-swap bays, SSDs that share a WWN, an MTU below 1500, VPNs, and hosts that have only a /32 address.
  - preflight - example URLs in its advice are no longer masked.
