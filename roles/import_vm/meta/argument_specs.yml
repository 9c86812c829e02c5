---
argument_specs:
  main:
    short_description: Import a VM from an OVA, a disk file or a Proxmox VE guest
    description:
      - Runs on the first front-end that has O(import_vm_source).
    options:
      import_vm_source:
        description: The absolute path of an C(.ova), C(.ovf), C(.conf) or disk file on a front-end.
        type: str
        default: ""
      import_vm_name:
        description: The VM's name, if not the source's.
        type: str
        default: ""
      import_vm_networks:
        description: One network for all NICs, or the cloud's network for each of the source's (docs/import.md). C(none) leaves a NIC out.
        type: raw
        default: ""
      import_vm_keep_mac:
        description: Keep the MAC addresses and the UUID. Without them, the VM leases new addresses.
        type: bool
        default: true
      import_vm_owner:
        description: The name or ID of the user who gets the VM and its images, if not oneadmin.
        type: str
        default: ""
      import_vm_group:
        description: One of the owner's groups, if not the primary one.
        type: str
        default: ""
      import_vm_datastore:
        description: The name or ID of the image datastore, if not the first in Ceph, or else the first with files.
        type: str
        default: ""
      import_vm_cpus:
        description: The number of CPUs. V(0) takes the source's, or 1 for a disk file.
        type: int
        default: 0
      import_vm_memory_mb:
        description: The memory in MiB. V(0) takes the source's, or 1024 for a disk file.
        type: int
        default: 0
      import_vm_firmware:
        description: V(bios), V(uefi) or V(uefi-no-secure-boot), if not the source's. A disk file gets BIOS.
        type: str
        default: ""
      import_vm_disk_bus:
        description: V(virtio), V(scsi), V(sata) or V(ide) for all disks, if not the source's. A disk file gets VirtIO.
        type: str
        default: ""
      import_vm_format:
        description: V(qcow2), V(vmdk), V(vhdx), V(vhd), V(vdi) or V(raw), for a disk whose extension or descriptor does not tell its true
          format.
        type: str
        default: ""
      import_vm_start:
        description: Start the VM and wait until it runs. Otherwise it stays on hold.
        type: bool
        default: true
      import_vm_select:
        description: The VM to import from an OVF descriptor that has several, by name or by position, as in V(#2).
        type: str
        default: ""
      import_vm_scratch_dir:
        description: The directory on the front-end in which gzipped or split disks are unpacked. oneadmin must be able to write in it.
        type: str
        default: /var/tmp
