---
security_fixes:
  - >-
    frontend - OpenNebula lets any user start a VM from any image, and passes a disk's attributes to a shell. The transfer driver now checks
    each new disk (workaround ``disk_guard``). A VM that you hand over before its first start needs shared images only if it leaves the
    group oneadmin and no administrator's template names them.
  - frontend - the VM and network drivers no longer pass shell syntax in a VM's attributes to a shell (workaround ``shell_guard``).
  - >-
    frontend - only administrators can set ``NEBULA_HA_PRIORITY``, ``OS/KERNEL``, ``OS/INITRD``, a disk's ``SOURCE``, and how a NIC is wired
    (workaround ``restricted_attributes``). Existing VMs and templates keep their values. ``site`` restarts oned, one front-end at a time.
  - fireedge - a VM's log is shown only to users who may see the VM (workaround ``log_access``).
bugfixes:
  - >-
    frontend - ordinary users can run ``onevm save`` and ``oneimage restore`` for a VM whose network has spoofing filters (workaround
    ``saved_templates``).
