---
minor_changes:
  - >-
    frontend - ``one_oned_settings``, ``one_monitord_settings`` and ``one_kvm_settings`` set further keys of ``oned.conf``,
    ``monitord.conf`` and ``vmm_exec_kvm.conf``, one front-end at a time. Managed keys are refused, and a value with which oned does not
    start is rolled back.
  - frontend - ``site`` also restarts an oned that started before ``vmm_exec_kvm.conf`` was last edited.
