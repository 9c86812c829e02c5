---
# SIGKILL, because during a graceful stop a leader would apply its uncommitted records on the next leader's heartbeat.
- name: Kill oned # noqa: command-instead-of-module
  ansible.builtin.command: systemctl kill --kill-who=main --signal=KILL opennebula.service
  changed_when: true

- name: Log the kill for nebula-ha events
  ansible.builtin.command: logger --tag=nebula-oned "Killing oned, because the zone's commits have stalled."
  changed_when: true

- name: Start oned through its start guard
  nebula.ha.unit_started:
    name: opennebula
    wait: "{{ __one_oned_start_s }}"

- name: Wait until the zone has a leader
  nebula.ha.zone_health:
    wait: "{{ frontend_health_timeout_s }}"
    until: leader
