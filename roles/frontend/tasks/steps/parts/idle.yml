---
# Shared by the bootstrap, restart and forget steps. It comes before their health checks, which would be outdated after a long wait.
- name: Wait for the operations that a leader change would interrupt
  nebula.ha.leader_operations:
    wait: "{{ frontend_operation_wait_s }}"
    setting: frontend_operation_wait_s
    report_s: 15
