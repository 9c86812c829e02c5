---
minor_changes:
  - An idle cloud uses less CPU time, because the nodes run their frequent probes only when a VM has changed.
bugfixes:
  - On a busy node, a VM that its owner had powered off could be reported as running, and was then restarted.
