---
breaking_changes:
  - >-
    resources - the default VDC no longer grants all networks, so ``users`` and the groups that you create by hand cannot
    use other tenants' private networks. A group keeps its own networks, those that are shared with everybody, and those
    that its VMs use or its templates name; ``site --check --diff`` lists them. Share any other network, such as one that a
    OneFlow template or a NIC in the mode ``auto`` will need, through the group's ``NETWORKS``, ``PERMISSIONS: "644"`` or
    ``onevdc addvnet 0 0 NETWORK``. ``DEFAULT_VDC: true`` still gives a group all networks. During the change, the VDC's
    groups cannot create VMs or images for some seconds.
