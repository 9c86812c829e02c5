---
# Starts oned with the operator's staged settings. A rollback fails its task, which ends the rolling restart.
- name: Start oned with the staged settings
  nebula.ha.oned_trial:
    state: started
    wait: "{{ __one_oned_start_s }}"

# Another server's failure is no reason for a rollback, whose restart would then cost the zone its quorum.
- name: Wait until the front-end works in the zone
  nebula.ha.zone_health:
    wait: "{{ frontend_health_timeout_s }}"
    missing: "{{ step.staged[inventory_hostname] }}"
  register: __frontend_trial
  failed_when: false # the next task reports it

- name: Keep or roll back the staged settings
  nebula.ha.oned_trial:
    state: finished
    wait: "{{ __one_oned_start_s }}"
    problem: "{{ __frontend_trial.msg | default('') }}"
