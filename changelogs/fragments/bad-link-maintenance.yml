---
minor_changes:
  - >-
    ``maintain -e maintain_host=HOST -e maintain_bad_link=true`` takes a host whose link loses packets out of service. It stops the
    host's services before it migrates the VMs. ``-e maintain_done=true`` returns the host to service.
