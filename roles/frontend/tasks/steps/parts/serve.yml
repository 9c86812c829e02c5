---
# Shared by the join, rejoin and refresh steps: starts a front-end that has received its database copy and ID.
- name: Start and enable oned on the joining front-end
  nebula.ha.unit_started:
    name: opennebula
    wait: "{{ __one_oned_start_s }}"
    enabled: true

# A reset would skip the records that the leader's callers wait for, and they would hang. It is needed only if the leader has
# committed records without this server.
- name: Verify the replication to the joining front-end
  nebula.ha.zone_server:
    endpoint: "{{ step.endpoint }}"
    host: "{{ step.seed_address }}"
    state: "{{ 'reset' if step.do == 'refresh' and not step.awaited else 'replicated' }}"
    wait: "{{ frontend_health_timeout_s }}"
  delegate_to: "{{ step.seed }}"

- name: Wait until the zone is healthy with the joined front-end
  nebula.ha.zone_health:
    host: "{{ step.seed_address }}"
    wait: "{{ frontend_health_timeout_s }}"
    missing: "{{ step.missing }}"
  delegate_to: "{{ step.seed }}"
