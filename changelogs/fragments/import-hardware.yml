---
minor_changes:
  - import_vm - reads VHD, VDI, gzipped and split disks, OVF 0.9, and exports of oVirt and XCP-ng. ``import_vm_select`` chooses one of
    several VMs.
bugfixes:
  - import_vm - a guest keeps its i440fx machine, IDE disks, disk serial numbers and TPM device, and the result lists all that differs
    from the source.
  - import_vm - a disk that is not in its declared format, or an OVA for another architecture, is refused.
