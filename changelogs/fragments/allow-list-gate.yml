---
security_fixes:
  - >-
    API gate - whatever ``one_allow_list`` says, users outside the group oneadmin can no longer set a VM's ``OS/UUID``, a console's address,
    a network's MTU or bandwidth limits, or shell syntax in a value that a driver reads, nor remove a network's VLAN. Stored values stay.
    ``one_allow_list_extra`` admits an attribute again.
  - API gate - a request through OneGate has a tenant's limits also if an administrator owns the VM.
  - API gate - the variables of ``CONTEXT`` can no longer be combined into further attributes.
