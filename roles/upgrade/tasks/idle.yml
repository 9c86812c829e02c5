---
- name: Wait for the operations that the stop would interrupt
  nebula.ha.leader_operations:
    wait: "{{ upgrade_operation_wait_s }}"
    setting: upgrade_operation_wait_s
    report_s: 15
  when: inventory_hostname != __upgrade_follower | default('')
