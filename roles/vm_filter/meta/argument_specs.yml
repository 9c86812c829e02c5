---
argument_specs:
  variables:
    short_description: Keep VMs from sending with addresses that are not theirs
    description:
      - With C(one_vm_isolation), a hook of OpenNebula's network drivers binds each NIC to its leases before the VM starts or arrives.
    options:
      vm_filter_exempt_networks:
        description: Names or IDs of virtual networks whose NICs are not filtered. Their reservations are filtered.
        type: list
        elements: str
        default: []
      vm_filter_exempt_vms:
        description: IDs of VMs that are not filtered.
        type: list
        elements: int
        default: []
