---
bugfixes:
  - Health reports nodes that OpenNebula lacks, has disabled or cannot monitor. The probe for this always crashed, which went unreported.
    Any probe that crashes now gives ``machine_unknown``. A disabled or offline node gives the advice ``node_disabled``
    instead of the warning ``node_unmonitored``, and fails no playbook.
