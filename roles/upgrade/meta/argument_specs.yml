---
argument_specs:
  main:
    short_description: Upgrade the cloud to the next series of OpenNebula
    description:
      - Runs on the front-ends, web hosts and nodes. The playbook runs the other steps.
    options:
      upgrade_debian:
        description: The release of Debian to upgrade the hosts to, instead of OpenNebula. Pass it with C(-e).
        type: str
      upgrade_ceph:
        description: Whether to upgrade only the cloud's own Ceph. Pass it with C(-e).
        type: bool
        default: false
      upgrade_confirm:
        description: Whether to start without asking.
        type: bool
        default: false
      upgrade_backup:
        description: Whether to make a backup at the end, if the cloud has backups.
        type: bool
        default: true
      upgrade_wait_s:
        description: Seconds to wait for oned's start, and for a leader.
        type: int
        default: 300
      upgrade_operation_wait_s:
        description: Seconds to wait for operations on VMs and images. 0 interrupts them.
        type: int
        default: 3600
