---
minor_changes:
  - fireedge - the tenants' views no longer offer operations that oned refuses them (``fireedge_adjust_views``).
  - frontend - VMs get a serial port and a random number generator at their next boot, unless the KVM driver has a ``RAW`` attribute.
  - init - the first image is Debian 13. The example inventory has templates for an installation from an ISO and for Windows 11.
bugfixes:
  - fireedge - a group's administrators can use the buttons for a VM's disks, NICs, capacity and scheduled actions.
  - patches - a template that was saved after the VM's boot CD had been detached can be instantiated.
