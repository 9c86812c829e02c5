---
minor_changes:
  - Playbooks start sooner and need less CPU time on the controller.
