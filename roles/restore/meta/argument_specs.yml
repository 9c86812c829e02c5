---
argument_specs:
  main:
    short_description: Restore a VM, the control plane or the whole cloud
    description:
      - Runs on the front-ends. Set exactly one of O(restore_vm), O(restore_control_plane), O(restore_cloud) and O(restore_confirm).
    options:
      restore_vm:
        description: The ID or name of a VM to restore as a new VM.
        type: str
        default: ""
      restore_control_plane:
        description: Take the database back to a backup, under the running VMs.
        type: bool
        default: false
      restore_cloud:
        description: Restore the control plane, the images and all VMs whose disks are gone.
        type: bool
        default: false
      restore_confirm:
        description: Resume HA, fencing and the pruning of backups after a restore of the control plane.
        type: bool
        default: false
      restore_backup:
        description: The backup as nebula.ha.backup lists it.
        type: str
        default: latest
      restore_list:
        description: With O(restore_vm), only list this path in the VM's backup.
        type: str
        default: ""
      restore_file:
        description: With O(restore_vm), only fetch this file, or this directory as a tar archive.
        type: str
        default: ""
      restore_to:
        description: The new file on the controller that receives O(restore_file).
        type: str
        default: ""
      restore_filesystem:
        description: The guest's file system that has the path, such as V(/dev/sdb1). If empty, paths are as the guest sees them.
        type: str
        default: ""
      restore_wait_s:
        description: Seconds to wait for the restored zone to become healthy.
        type: int
        default: 180
      restore_stage:
        description:
          - V(request) checks the options, V(zone) replaces the database, and V(data) restores images and VMs.
            The playbook runs nebula.ha.site before the last two for a whole cloud.
        type: str
        choices: [request, zone, data]
        default: request
