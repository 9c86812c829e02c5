---
minor_changes:
  - The drill's new step ``tenant`` checks DHCP, a security group, a console, a snapshot, a backup and the main guards as a temporary user,
    without an outage. ``site`` suggests it after a first deployment and after an update of OpenNebula.
