---
minor_changes:
  - "``maintain -e maintain_host=HOST -e maintain_bad_link=true`` takes a host whose link loses packets out of service, Ceph first and
    its VMs last. ``-e maintain_done=true`` returns it."
