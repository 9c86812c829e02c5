---
minor_changes:
  - The health agent and the health probes need less CPU time, at the same intervals.
