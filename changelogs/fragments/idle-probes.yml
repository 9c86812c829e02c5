---
minor_changes:
  - An idle cloud uses less CPU time, because the nodes run their frequent probes only when a VM has changed.
