---
minor_changes:
  - With ``one_vm_isolation``, a VM can send only with its leased addresses, and reaches neither the shared storage nor other VXLAN
    networks. ``init`` and the example inventories set it; other clouds get advice. Health reports ``vm_filter_down`` and ``vm_unfiltered``.
  - resources - add ``one_security_groups``. ``SECURITY_GROUPS`` of networks, address ranges and NICs takes names.
