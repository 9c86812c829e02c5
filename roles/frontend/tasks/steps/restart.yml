---
# Restarts one front-end that has new settings. Followers go first and the leader last, so that leadership changes only once.
- name: Restart one front-end to apply its changes
  vars:
    __frontend_pending: "{{ step.hosts | reject('in', __frontend_restarted) }}"
    __frontend_next: "{{ (__frontend_pending | reject('equalto', __frontend_before.leader.name) + __frontend_pending) | first }}"
  block:
    - name: Let the last front-end finish its operations if it leads
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/idle.yml"
      when: __frontend_pending | list == [inventory_hostname]

    - name: Wait until the zone is healthy before the restart
      nebula.ha.zone_health:
        host: "{{ step.seed_address }}"
        wait: "{{ frontend_health_timeout_s }}"
      delegate_to: "{{ step.seed }}"
      run_once: true
      register: __frontend_before

    - name: Restart the next front-end
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/steps/parts/{{ 'update' if __frontend_next in step.outdated else 'turn' }}.yml"
      when: inventory_hostname == __frontend_next

    - name: Wait until the zone is healthy after the restart
      nebula.ha.zone_health:
        host: "{{ step.seed_address }}"
        wait: "{{ frontend_health_timeout_s }}"
      delegate_to: "{{ step.seed }}"
      run_once: true

    - name: Mark the front-end as restarted
      ansible.builtin.set_fact:
        __frontend_restarted: "{{ __frontend_restarted + [__frontend_next] }}"
      run_once: true
  rescue:
    - name: Report which front-ends were not restarted
      ansible.builtin.fail:
        msg: >-
          {{ __frontend_reasons | join(' ') or 'A front-end became unreachable; see the error above.' }} The rolling restart was stopped.
          Restarted with their changes: {{ __frontend_restarted | join(', ') or 'none' }}; not yet restarted:
          {{ __frontend_pending | join(', ') }}. Fix the problem, then run the playbook again to restart the rest.
      vars:
        __frontend_reasons: >-
          {{ step.hosts | map('extract', hostvars) | selectattr('ansible_failed_result', 'defined')
          | map(attribute='ansible_failed_result.msg') }}
      run_once: true
