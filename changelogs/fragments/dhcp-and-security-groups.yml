---
minor_changes:
  - A network's key ``DHCP`` gives guests their leases by DHCP, or leaves addresses to the site's server. ``init`` turns it on.
  - The spoofing filter admits virtual routers and random link-local addresses, and tells owners and health about wrong addresses.
security_fixes:
  - The network that ``init`` proposes applies security groups. Health names the VMs whose groups have no effect.
  - With ``one_vm_isolation``, security groups hold before a VM starts or arrives, and while OpenNebula replaces its rules.
