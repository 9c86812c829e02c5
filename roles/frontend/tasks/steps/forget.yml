---
# Removes one server. oned is stopped before its zone entry is deleted, because without an entry it would request votes forever.
- name: Let the leaving server finish its operations if it leads
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/idle.yml"
  when: step.stops

- name: Wait until the zone has a quorum without the leaving server
  nebula.ha.zone_health:
    host: "{{ step.seed_address }}"
    wait: "{{ frontend_health_timeout_s }}"
    missing: "{{ step.missing + [step.endpoint] }}"
    stopping: "{{ step.endpoint if step.stops else omit }}"
  delegate_to: "{{ step.seed }}"

- name: Stop and disable oned on the leaving server
  ansible.builtin.systemd_service:
    name: opennebula
    state: stopped
    enabled: false
  when: step.stops

- name: Wait until the remaining servers have a leader
  nebula.ha.zone_health:
    host: "{{ step.seed_address }}"
    wait: "{{ frontend_health_timeout_s }}"
    until: leader
  delegate_to: "{{ step.seed }}"

- name: Delete the leaving server's entry from the zone
  nebula.ha.zone_server:
    id: "{{ step.id }}"
    endpoint: "{{ step.endpoint }}"
    state: absent
    host: "{{ step.seed_address }}"
  delegate_to: "{{ step.seed }}"

- name: Wait until the remaining servers are healthy
  nebula.ha.zone_health:
    host: "{{ step.seed_address }}"
    wait: "{{ frontend_health_timeout_s }}"
    missing: "{{ step.missing }}"
  delegate_to: "{{ step.seed }}"
