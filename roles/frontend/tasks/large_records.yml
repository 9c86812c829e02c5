---
# Gets large log records past both of their limits: MariaDB's max_allowed_packet and Raft's call timeout. The rolling restart of site.yml
# cannot, because it needs a healthy zone.
- name: Raise MariaDB's limit for statements
  ansible.builtin.include_role: {name: nebula.ha.database, tasks_from: packet.yml, rolespec_validate: false}

- name: Write the Raft timers for large records
  nebula.ha.oned_conf:
    settings:
      RAFT: "{{ __frontend_settings.RAFT }}"
  register: __frontend_timers_written

- name: Restart the front-ends with these timers, the leader last
  ansible.builtin.include_tasks: step.yml
  loop: "{{ __frontend_stale | reject('equalto', __frontend_plan.leader) + __frontend_stale | select('equalto', __frontend_plan.leader) }}"
  loop_control:
    loop_var: __frontend_killed
  vars:
    step: {do: parts/kill, hosts: ["{{ __frontend_killed }}"]}
    # An interrupted run may have written the timers without a restart.
    __frontend_stale: >-
      {{ (__frontend_active if __frontend_active | map(attribute='name') | map('extract', hostvars, '__frontend_timers_written')
      | select('changed') | length > 0 else __frontend_active | selectattr('stale'))
      | selectattr('unit', 'eq', 'active') | map(attribute='name') }}
  when: not ansible_check_mode
