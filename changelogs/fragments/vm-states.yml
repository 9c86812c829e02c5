---
bugfixes:
  - >-
    vm_failover - the HA manager no longer resumes a paused VM, or repeats an interrupted resize of its disk, while another node
    runs a copy of that VM.
