---
- name: Show the repair plan
  ansible.builtin.debug:
    msg: "{{ __health_result | nebula.ha.repair_plan }}"
  run_once: true
