---
minor_changes:
  - site - needs less CPU time on the controller. The recommended ``ansible.cfg`` sets ``internal_poll_interval = 0.02``.
