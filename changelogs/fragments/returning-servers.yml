---
minor_changes:
  - health - ``vm_failed`` names the VMs in a failure state, as advice.
  - host_network - a bond that begins to use LACP gets ``lacp_rate`` ``fast``. Existing LACP bonds keep their rate.
bugfixes:
  - ceph_cluster - an OSD that keeps exiting stays out for a growing time, unless Ceph needs it.
  - frontend - a slow start of oned no longer causes an election.
  - health_agent - a follower whose link is cut or loses packets no longer deposes a working leader (workaround ``pre_vote``).
  - patches - terminating a VM with Ceph disks completes if an election interrupts it (workaround ``repeated_delete``).
