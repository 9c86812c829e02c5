---
argument_specs:
  main:
    short_description: Read hosts and write an inventory for them
    description:
      - Changes no host and overwrites no file. The playbook nebula.ha.init runs all its steps.
    options:
      init_inventory:
        description: The directory to create, relative to the current one. It must not exist, or be empty.
        type: str
        default: inventories/mine
      init_vm_range:
        description: The VMs' addresses, such as V(192.0.2.100-192.0.2.149). If empty, init proposes some.
        type: str
        default: ""
      init_confirm:
        description: Whether to accept the proposal without a prompt.
        type: bool
        default: false
      init_scan_rate:
        description: ARP probes per second in the search for free addresses. Switches with ARP inspection may disable a port above 15.
        type: int
        default: 14
