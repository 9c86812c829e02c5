---
security_fixes:
  - api_gate - a user can no longer get a lease in a network that they may not use, or create VMs beyond their quota, in either mode of
    the allow-list.
